# One seed of the general check. The long form is the same folder with --seeds 1..20.
add_test(NAME cluster_transitions COMMAND ${python} -m pytest -q -rs ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(cluster_transitions PROPERTIES TIMEOUT 2700 COST 900 LABELS cluster
  FIXTURES_REQUIRED released ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
