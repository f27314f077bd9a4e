# What consumers notice of a failover. The times are checked by the simulation's drills.
add_test(NAME cluster_failover COMMAND ${python} -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(cluster_failover PROPERTIES TIMEOUT 1800 LABELS cluster
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
warren_use_four_reactors(cluster_failover)
