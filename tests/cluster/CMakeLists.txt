# Real processes, real clients, real faults. WARREN_VENV is made by tests/run.
set(WARREN_VENV ${CMAKE_SOURCE_DIR}/build/venv CACHE PATH "Python environment with the clients")
set(python ${WARREN_VENV}/bin/python)

# Test nodes have two reactors. Real servers have more, so the suites that assert no rate and no
# short latency run with four. Call this after a suite's ENVIRONMENT is set.
function(warren_use_four_reactors)
  set_property(TEST ${ARGN} APPEND PROPERTY ENVIRONMENT WARREN_TEST_REACTORS=4)
endfunction()

add_subdirectory(diagnosis)
add_subdirectory(failover)
add_subdirectory(failover_test)
add_subdirectory(federation_sites)
add_subdirectory(history)
add_subdirectory(kubernetes)
add_subdirectory(line_protocol)
add_subdirectory(moves)
add_subdirectory(power_cut)
add_subdirectory(sick_node)
add_subdirectory(storage)
add_subdirectory(transitions)

add_test(NAME cluster_checkers
  COMMAND ${python} -m pytest -q ${CMAKE_CURRENT_SOURCE_DIR}/checks_test.py
          ${CMAKE_CURRENT_SOURCE_DIR}/soak/growth_test.py ${CMAKE_CURRENT_SOURCE_DIR}/../support)
# The short form: each fault once. The long form is survival.py --rounds 20.
add_test(NAME cluster_survival COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/survival_short.py)
# Little memory and few file descriptors. The long form is shared_machine.py --connections 15000.
add_test(NAME cluster_shared_machine
  COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/shared_machine.py)
set_tests_properties(cluster_shared_machine PROPERTIES TIMEOUT 900)
add_test(NAME cluster_ready
  COMMAND ${python} -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR}/ready_test.py)
set_tests_properties(cluster_ready PROPERTIES TIMEOUT 1800)
add_test(NAME cluster_transactions
  COMMAND ${python} -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR}/transactions_test.py)
set_tests_properties(cluster_transactions PROPERTIES TIMEOUT 1800
  LABELS cluster ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
foreach(name partition_listing partition_redelivery)
  add_test(NAME cluster_${name} COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_tests_properties(cluster_${name} PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77
    LABELS cluster ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
endforeach()
# What an emptied queue had on disk. Any disk shows it: space_back.py --mib 1000.
add_test(NAME cluster_space_back COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/space_back.py)
set_tests_properties(cluster_space_back PROPERTIES TIMEOUT 900)
# A follower that lost its disk, beside clients. The long form: catch_up.py --mib 5120.
add_test(NAME cluster_catch_up COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/catch_up.py)
# What is kept for a node that is away. The long form: away.py --groups 8 --mib 1200.
add_test(NAME cluster_away COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/away.py)
add_test(NAME cluster_wide_fanout COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/wide_fanout.py)
set_tests_properties(cluster_catch_up cluster_away cluster_wide_fanout PROPERTIES
  TIMEOUT 1800 SKIP_RETURN_CODE 77)
# Nodes that come and go. The long form: members/resize.py --mib 2048.
add_test(NAME cluster_members
  COMMAND ${python} -m pytest -q --maxfail=5 ${CMAKE_CURRENT_SOURCE_DIR}/members)
add_test(NAME cluster_resize COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/members/resize.py)
add_test(NAME cluster_slow_names
  COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/members/slow_names.py)
add_test(NAME cluster_dns_discovery
  COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/members/dns_discovery.py)
set_tests_properties(cluster_slow_names cluster_dns_discovery PROPERTIES SKIP_RETURN_CODE 77)
set_tests_properties(cluster_members cluster_resize cluster_slow_names cluster_dns_discovery
  PROPERTIES TIMEOUT 2700 LABELS cluster ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
# It mostly waits, so it begins early, beside other tests.
set_tests_properties(cluster_members PROPERTIES COST 1000)
# The long form: members/random_faults.py --runs 100.
add_test(NAME cluster_random_faults
  COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/members/random_faults.py)
set_tests_properties(cluster_random_faults PROPERTIES TIMEOUT 1800 SKIP_RETURN_CODE 77 COST 500
  LABELS cluster ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
add_test(NAME cluster_mixed_versions
  COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/mixed_versions.py)
set_tests_properties(cluster_mixed_versions PROPERTIES TIMEOUT 2700 SKIP_RETURN_CODE 77)
# Once a machine it takes every core for minutes, which no test with a clock should have to share.
add_test(NAME cluster_released_program COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/released.py)
set_tests_properties(cluster_released_program PROPERTIES
  LABELS cluster FIXTURES_SETUP released TIMEOUT 2700 RUN_SERIAL ON SKIP_RETURN_CODE 77 COST 2000)
set_tests_properties(cluster_members cluster_mixed_versions PROPERTIES FIXTURES_REQUIRED released)
set_tests_properties(cluster_checkers cluster_survival cluster_shared_machine cluster_ready
  cluster_space_back cluster_catch_up cluster_away cluster_wide_fanout cluster_mixed_versions PROPERTIES
  LABELS cluster ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
set_tests_properties(cluster_survival PROPERTIES TIMEOUT 2700 COST 1000)
add_test(NAME cluster_tls COMMAND ${python} -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR}/tls)
set_tests_properties(cluster_tls PROPERTIES TIMEOUT 1800 FIXTURES_REQUIRED released
  LABELS cluster ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")

set_property(TEST cluster_away cluster_catch_up cluster_members cluster_mixed_versions cluster_ready
  cluster_resize cluster_space_back cluster_survival cluster_tls cluster_wide_fanout
  APPEND PROPERTY LABELS timing)
# Each of these writes hundreds of megabytes, which delays the commits of all other suites.
set_tests_properties(cluster_away cluster_catch_up cluster_resize cluster_space_back PROPERTIES
  RESOURCE_LOCK disk)

# The tests of cluster_members count on the eight groups of a small cluster, except spread_test.py.
warren_use_four_reactors(cluster_partition_listing cluster_partition_redelivery
  cluster_random_faults cluster_ready cluster_slow_names cluster_space_back cluster_tls
  cluster_transactions)
