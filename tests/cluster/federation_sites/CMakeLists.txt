# Federation between two clusters of three nodes. It takes minutes.
add_test(NAME cluster_federation_sites CONFIGURATIONS Full
  COMMAND ${python} -m pytest -x -q -rPfEs ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(cluster_federation_sites PROPERTIES TIMEOUT 1800 LABELS "cluster;timing"
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
