# What the chart's scripts and the Cluster Operator ask of nodes, without Kubernetes. The suite has
# a network of its own, and mostly waits.
add_test(NAME cluster_kubernetes COMMAND ${python} -m pytest -x -q -rs ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(cluster_kubernetes PROPERTIES LABELS cluster TIMEOUT 1800
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
