# Clients of healthy nodes beside a node that is frozen, cannot write or cannot read. The long form
# is `pytest tests/cluster/sick_node --repetitions 2000`.
add_test(NAME cluster_sick_node COMMAND ${python} -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(cluster_sick_node PROPERTIES LABELS "cluster;timing" TIMEOUT 1800
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
