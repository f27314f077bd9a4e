# Nodes whose disks hang, or that are killed within a write. It mostly waits.
add_test(NAME cluster_storage COMMAND ${python} -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(cluster_storage PROPERTIES LABELS "cluster;timing" TIMEOUT 1800
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
warren_use_four_reactors(cluster_storage)
