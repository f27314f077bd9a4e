# Small disks that fill. The short form, a minute; the long one is full_disk.py --long.
set(WARREN_VENV ${CMAKE_SOURCE_DIR}/build/venv CACHE PATH "Python environment with the clients")
add_test(NAME cluster_full_disk
  COMMAND ${WARREN_VENV}/bin/python ${CMAKE_CURRENT_SOURCE_DIR}/full_disk.py)
set_tests_properties(cluster_full_disk PROPERTIES
  LABELS "cluster;timing" TIMEOUT 1800 SKIP_RETURN_CODE 77
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
