# Run at installation: links to warrenctl under the names of RabbitMQ's tools.
#
# Below /usr they stay off the PATH, for RabbitMQ's own package may be installed too, and its tools
# must go on reaching RabbitMQ. debian/tools/postinst puts them there once the names are free.
set(folder bin)
set(program warrenctl)
if(CMAKE_INSTALL_PREFIX STREQUAL "/usr")
  set(folder lib/warren-tools/bin)
  set(program ../../../bin/warrenctl)
endif()
set(folder "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/${folder}")
file(MAKE_DIRECTORY "${folder}")
foreach(name IN LISTS names)
  file(CREATE_LINK ${program} "${folder}/${name}" SYMBOLIC)
endforeach()
