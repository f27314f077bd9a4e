# Real clients in their own languages against real nodes. WARREN_VENV is made by tests/run.
set(WARREN_VENV ${CMAKE_SOURCE_DIR}/build/venv CACHE PATH "Python environment with the clients")
add_test(NAME interop_tutorial
  COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q
          ${CMAKE_CURRENT_SOURCE_DIR}/tutorial/tutorial_test.py
          ${CMAKE_CURRENT_SOURCE_DIR}/tutorial/restart_test.py)
set_tests_properties(interop_tutorial PROPERTIES LABELS interop TIMEOUT 1800
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
add_test(NAME interop_queues
  COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR}/queues)
set_tests_properties(interop_queues PROPERTIES LABELS interop TIMEOUT 1800 COST 900
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
add_test(NAME interop_tls
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q -rs ${CMAKE_CURRENT_SOURCE_DIR}/tls)
set_tests_properties(interop_tls PROPERTIES LABELS interop TIMEOUT 1800 COST 250
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
add_test(NAME interop_bad_input
  COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q -rPfEs
          ${CMAKE_CURRENT_SOURCE_DIR}/overload/bad_input_test.py)
add_test(NAME interop_alarms
  COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q -rPfEs
          ${CMAKE_CURRENT_SOURCE_DIR}/overload/alarms_test.py)
set_tests_properties(interop_alarms PROPERTIES LABELS interop TIMEOUT 900
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
add_test(NAME interop_memory_budget
  COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q -rPfEs
          ${CMAKE_CURRENT_SOURCE_DIR}/overload/memory_budget_test.py)
set_tests_properties(interop_memory_budget PROPERTIES LABELS interop TIMEOUT 1800
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
add_test(NAME interop_slow_consumers
  COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q -rPfEs -k consumer
          ${CMAKE_CURRENT_SOURCE_DIR}/overload/overload_test.py)
set_tests_properties(interop_slow_consumers PROPERTIES LABELS interop TIMEOUT 1800 RESOURCE_LOCK disk
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR};WARREN_TEST_OVERLOAD_SECONDS=4")
add_test(NAME interop_protocol
  COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR}/protocol
          --ignore ${CMAKE_CURRENT_SOURCE_DIR}/protocol/stop_test.py)
set_tests_properties(interop_protocol PROPERTIES LABELS interop TIMEOUT 1800 COST 300
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
foreach(suite amqp10 mqtt stomp stream_protocol kafka plugins settings controls federation)
  add_test(NAME interop_${suite}
    COMMAND ${WARREN_VENV}/bin/python -m pytest -q --maxfail=5 ${CMAKE_CURRENT_SOURCE_DIR}/${suite})
  set_tests_properties(interop_${suite} PROPERTIES LABELS interop TIMEOUT 1800 COST 200
    ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
endforeach()
add_test(NAME interop_federation_rabbitmq312 CONFIGURATIONS Full
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q
          ${CMAKE_CURRENT_SOURCE_DIR}/federation/rabbitmq312_long.py)
set_tests_properties(interop_federation_rabbitmq312 PROPERTIES LABELS interop TIMEOUT 1800
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
# Messages between all four protocols, and one kill -9, on one cluster. It is a part of interop_mqtt.
add_test(NAME interop_each_protocol CONFIGURATIONS Quick
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q --maxfail=5
          ${CMAKE_CURRENT_SOURCE_DIR}/mqtt/protocol_pairs_test.py
          ${CMAKE_CURRENT_SOURCE_DIR}/mqtt/mqtt_node_failure_test.py::test_qos_2_messages_arrive_once_if_the_publishers_node_is_killed)
set_tests_properties(interop_each_protocol PROPERTIES LABELS "interop;quick" TIMEOUT 1800
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
set_property(TEST interop_tutorial APPEND PROPERTY LABELS quick)
add_test(NAME interop_backup
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q ${CMAKE_CURRENT_SOURCE_DIR}/backup)
set_tests_properties(interop_backup PROPERTIES LABELS interop TIMEOUT 1800
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
add_test(NAME interop_audit
  COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR}/audit)
set_tests_properties(interop_audit PROPERTIES LABELS interop TIMEOUT 1800
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
add_test(NAME interop_stop
  COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR}/protocol/stop_test.py)
set_tests_properties(interop_stop PROPERTIES LABELS interop TIMEOUT 1800
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
# They take minutes, and need cores that nobody else uses.
add_test(NAME overload CONFIGURATIONS Full
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q -rPfEs
          ${CMAKE_CURRENT_SOURCE_DIR}/overload/overload_test.py
          ${CMAKE_CURRENT_SOURCE_DIR}/overload/large_message_test.py
          ${CMAKE_CURRENT_SOURCE_DIR}/overload/many_queues_test.py)
set_tests_properties(interop_bad_input PROPERTIES LABELS interop TIMEOUT 1800 COST 250
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
set_tests_properties(overload PROPERTIES LABELS overload TIMEOUT 2700 RUN_SERIAL ON
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
# The clients that users have. Those in Python need nothing but the tests' own environment.
add_test(NAME interop_clients_rules
  COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR}/clients/judge_test.py)
add_test(NAME interop_clients
  COMMAND ${WARREN_VENV}/bin/python ${CMAKE_CURRENT_SOURCE_DIR}/clients/run.py
          pika aio-pika kombu celery)
# Its first run installs compilers and runtimes, and fetches and builds the programs.
add_test(NAME clients_all CONFIGURATIONS Full
  COMMAND ${WARREN_VENV}/bin/python ${CMAKE_CURRENT_SOURCE_DIR}/clients/run.py)
add_test(NAME clients_jms CONFIGURATIONS Full
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q ${CMAKE_CURRENT_SOURCE_DIR}/jms)
set_tests_properties(clients_all clients_jms PROPERTIES LABELS clients TIMEOUT 3000 RUN_SERIAL ON
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
set_tests_properties(interop_clients_rules PROPERTIES LABELS interop TIMEOUT 600)
set_tests_properties(interop_clients PROPERTIES LABELS interop TIMEOUT 2700
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
# The judge of "as RabbitMQ does", and who judges the judge. A neighbour that fills the disk's queue
# makes commits later than the 100 ms that scenarios wait.
add_test(NAME interop_differential
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q --maxfail=5 -rxsPfE
          ${CMAKE_CURRENT_SOURCE_DIR}/differential/differential_test.py)
set_tests_properties(interop_differential PROPERTIES LABELS interop TIMEOUT 1800 RUN_SERIAL ON
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
add_test(NAME interop_comparer
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q
          ${CMAKE_CURRENT_SOURCE_DIR}/differential/comparer_test.py
          ${CMAKE_CURRENT_SOURCE_DIR}/differential/trial_test.py)
set_tests_properties(interop_comparer PROPERTIES LABELS interop TIMEOUT 600
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
add_test(NAME interop_golden
  COMMAND ${WARREN_VENV}/bin/python ${CMAKE_CURRENT_SOURCE_DIR}/golden/answers.py)
set_tests_properties(interop_golden PROPERTIES LABELS interop TIMEOUT 600
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
# What stands around the protocol: RabbitMQ's files, tools and dashboards, beside the real 4.2.
add_test(NAME interop_moving_in
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q -rs ${CMAKE_CURRENT_SOURCE_DIR}/moving_in)
set_tests_properties(interop_moving_in PROPERTIES LABELS interop TIMEOUT 2700 COST 900
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")

add_test(NAME interop_web_api
  COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR}/web_api)
set_tests_properties(interop_web_api PROPERTIES LABELS interop TIMEOUT 1800
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")

# Logins through a real identity provider, slapd and a web service.
add_test(NAME interop_auth
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q ${CMAKE_CURRENT_SOURCE_DIR}/auth)
set_tests_properties(interop_auth PROPERTIES LABELS interop TIMEOUT 1800 COST 250
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")

set_property(TEST interop_alarms interop_amqp10 interop_auth interop_bad_input interop_differential
  interop_moving_in interop_mqtt interop_protocol interop_queues interop_slow_consumers interop_stop
  interop_web_api overload APPEND PROPERTY LABELS timing)
