# `warrenctl failover_test` against Warren and RabbitMQ. It mostly waits, so it runs beside other tests.
add_test(NAME cluster_failover_test COMMAND ${python} -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(cluster_failover_test PROPERTIES LABELS cluster TIMEOUT 1800
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
warren_use_four_reactors(cluster_failover_test)
