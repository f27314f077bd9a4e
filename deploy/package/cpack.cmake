# warren-tools and warren-server as .deb packages: cpack --config build/release/CPackConfig.cmake.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME warren)
set(CPACK_PACKAGE_VENDOR Warren)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "")  # each package has its own
set(CPACK_PACKAGE_CONTACT "${maintainer}")
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL tools server service)
set(CPACK_COMPONENT_SERVICE_GROUP server)
set(CPACK_COMPONENT_SERVER_GROUP server)
set(CPACK_COMPONENT_TOOLS_GROUP tools)
# For files in /etc.
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)

set(WARREN_PACKAGE_VERSION ${PROJECT_VERSION} CACHE STRING "Version of the .deb packages")
# A build folder may have cached the version of an earlier release.
if(WARREN_PACKAGE_VERSION VERSION_LESS PROJECT_VERSION)
  set(WARREN_PACKAGE_VERSION ${PROJECT_VERSION})
endif()
set(CPACK_DEBIAN_PACKAGE_VERSION ${WARREN_PACKAGE_VERSION})
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_COMPRESSION_TYPE xz)
set(CPACK_DEBIAN_DEBUGINFO_PACKAGE ON)

# The distribution's libraries here are the least that the programs need elsewhere. If they need a
# newer libstdc++, libraries.py puts it into the package.
function(installed_version package out)
  execute_process(COMMAND dpkg-query -W -f "\${Version}" ${package}
    OUTPUT_VARIABLE version ERROR_QUIET)
  string(REGEX MATCH "^[0-9]+(\\.[0-9]+)?" version "${version}")
  set(${out} "${version}" PARENT_SCOPE)
endfunction()
installed_version(libc6 libc)
installed_version(libstdc++6 libstdcxx)
set(common "libc6 (>= ${libc}), libstdc++6 (>= ${libstdcxx}), libgcc-s1, libpcre2-8-0")

set(CPACK_DEBIAN_TOOLS_PACKAGE_NAME warren-tools)
set(CPACK_DEBIAN_TOOLS_PACKAGE_DEPENDS "${common}, libssl3, liblz4-1, libzstd1")
set(CPACK_DEBIAN_TOOLS_PACKAGE_RECOMMENDS ca-certificates)
set(CPACK_DEBIAN_TOOLS_PACKAGE_CONTROL_EXTRA "")
# CPack's strict permissions would make the triggers executable. These copies have the right modes.
foreach(script postinst prerm triggers)
  set(copy ${CMAKE_CURRENT_BINARY_DIR}/tools-control/${script})
  set(mode OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
  if(NOT script STREQUAL "triggers")
    list(APPEND mode OWNER_EXECUTE GROUP_EXECUTE WORLD_EXECUTE)
  endif()
  configure_file(debian/tools/${script} ${copy} COPYONLY FILE_PERMISSIONS ${mode})
  list(APPEND CPACK_DEBIAN_TOOLS_PACKAGE_CONTROL_EXTRA ${copy})
endforeach()
set(CPACK_DEBIAN_TOOLS_DESCRIPTION "tools of the Warren message broker
warrenctl, the operator's command line with rabbitmqctl's verbs, and
warren-perf, a load generator for AMQP brokers.")

set(CPACK_DEBIAN_SERVER_PACKAGE_NAME warren-server)
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS "${common}, libgnutls30, libcurl4 (>= 7.88), \
libssl3, zlib1g, libbz2-1.0, liblz4-1, libzstd1, passwd, debconf (>= 0.5) | debconf-2.0")
set(CPACK_DEBIAN_SERVER_PACKAGE_RECOMMENDS "warren-tools, logrotate, ca-certificates")
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA "")
foreach(script postinst prerm postrm conffiles templates)
  list(APPEND CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA
    ${CMAKE_CURRENT_SOURCE_DIR}/debian/server/${script})
endforeach()
set(CPACK_DEBIAN_SERVER_DESCRIPTION "clustered AMQP message broker
RabbitMQ's clients connect to it unchanged. Every durable queue is
replicated by Raft; a confirmed message is on the disks of a majority.")

include(CPack)
