# The packages that are released, on clean machines. The upgrade under load is a manual check, because
# it needs the packages of the previous release.
set(made ${CMAKE_BINARY_DIR}/release-packages)
warren_test(packages_build COMMAND ${CMAKE_SOURCE_DIR}/deploy/build-packages --out ${made}
  SHARDS packages)
warren_test(packages_released PYTEST . -k "not rolled_back_under_load" RELEASED
  ENV WARREN_TEST_PACKAGES=${made} SHARDS packages PROPERTIES DEPENDS packages_build)
warren_test(packages_own_libraries COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/own-libraries
  SHARDS package-libraries)

# Packages of this build, with the distribution's libraries.
warren_test(packages_debian_libraries SHARDS containers
  PYTEST install_test.py service_test.py -k "(bookworm and tutorial) or without_systemd or mount_points")

# deploy/release. The case that needs Helm runs with packages_released.
set(layer unit)
warren_test(release_scripts PYTEST release_test.py -k "not chart_that_names_the_image" SHARDS quick)
