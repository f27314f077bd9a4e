# Queues that move to another group while real clients use them.
add_test(NAME cluster_moves COMMAND ${python} -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(cluster_moves PROPERTIES LABELS cluster TIMEOUT 900
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
warren_use_four_reactors(cluster_moves)
