# Packages on clean machines.
set(WARREN_VENV ${CMAKE_SOURCE_DIR}/build/venv CACHE PATH "Python environment with the clients")
# Packages of this build, with the distribution's libraries.
add_test(NAME packages CONFIGURATIONS Full
  COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q
          -k "(bookworm and tutorial) or without_systemd or mount_points"
          ${CMAKE_CURRENT_SOURCE_DIR}/install_test.py ${CMAKE_CURRENT_SOURCE_DIR}/service_test.py)
set_tests_properties(packages PROPERTIES ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")

# The packages that are released, with their own libraries. The upgrade under load is a long form,
# because it needs the packages of the previous release.
set(made ${CMAKE_BINARY_DIR}/release-packages)
add_test(NAME packages_build CONFIGURATIONS Full
  COMMAND ${CMAKE_SOURCE_DIR}/deploy/build-packages --out ${made})
set_tests_properties(packages_build PROPERTIES FIXTURES_SETUP packages)
add_test(NAME packages_released CONFIGURATIONS Full
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q -k "not rolled_back_under_load"
          ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(packages_released PROPERTIES FIXTURES_REQUIRED "packages;released"
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR};WARREN_TEST_PACKAGES=${made}")
# The storage and crash tests, on those libraries.
add_test(NAME packages_own_libraries CONFIGURATIONS Full
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/own-libraries)

set_tests_properties(packages packages_build packages_released packages_own_libraries PROPERTIES
  LABELS packages TIMEOUT 7200 RUN_SERIAL ON)

# deploy/release. The case that needs Helm runs with packages_released.
add_test(NAME release_scripts
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q -k "not chart_that_names_the_image"
          ${CMAKE_CURRENT_SOURCE_DIR}/release_test.py)
set_tests_properties(release_scripts PROPERTIES LABELS unit TIMEOUT 600)
