# Provokes each finding of `warrenctl diagnose`. It mostly waits, so it runs beside other tests.
add_test(NAME cluster_diagnosis COMMAND ${python} -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(cluster_diagnosis PROPERTIES LABELS "cluster;timing" TIMEOUT 1800
  FIXTURES_REQUIRED released ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
warren_use_four_reactors(cluster_diagnosis)
