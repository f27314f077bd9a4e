# The history of charts. It mostly waits for samples, so it begins early, beside other tests.
add_test(NAME cluster_history COMMAND ${python} -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(cluster_history PROPERTIES LABELS cluster TIMEOUT 1800 COST 500
  FIXTURES_REQUIRED released ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
warren_use_four_reactors(cluster_history)
