# The core of a cluster in one process, from a seed. A mutation is the same program with one folder
# built wrong on purpose, and must be caught.
set(b ${CMAKE_SOURCE_DIR}/broker)
add_library(simulation_store STATIC sim_store.cpp)
target_link_libraries(simulation_store PUBLIC cluster)
add_library(simulation_objects OBJECT
            binders.cpp checkers.cpp cluster.cpp history_checker.cpp idle.cpp letter_door.cpp main.cpp
            node_door.cpp preparers.cpp process.cpp retry_checker.cpp run.cpp stream_checker.cpp timed.cpp
            transaction_checker.cpp transactors.cpp workload.cpp workload_publish.cpp world.cpp)
target_precompile_headers(simulation_objects PRIVATE <tests/simulation/workload.h>)
target_link_libraries(simulation_objects PUBLIC simulation_store amqp091)

add_executable(simulation)
set_target_properties(simulation PROPERTIES LINKER_LANGUAGE CXX)
target_link_libraries(simulation PRIVATE simulation_objects)
add_test(NAME simulation COMMAND simulation --seeds 1..501 --jobs 2)
set_tests_properties(simulation PROPERTIES LABELS simulation TIMEOUT 3600 PROCESSORS 2)

# A range in which a kind of fault never happens must fail.
add_test(NAME simulation_without_faults COMMAND simulation --seeds 1..100 --jobs 2 --calm)
set_tests_properties(simulation_without_faults PROPERTIES LABELS simulation TIMEOUT 600 PROCESSORS 2
                     PASS_REGULAR_EXPRESSION "never happened: crash"
                     FAIL_REGULAR_EXPRESSION "seed [0-9]+:")

# `expected`: a piece of the violation that it must be caught by; others do not count.
function(warren_mutation mutation expected)
  string(TOLOWER ${mutation} name)
  # The mutated sources stand before the libraries, whose own copies are then not linked.
  add_executable(simulation_${name} ${ARGN})
  target_compile_definitions(simulation_${name} PRIVATE WARREN_MUTATION_${mutation})
  target_link_libraries(simulation_${name} PRIVATE simulation_objects)
  add_test(NAME mutation_${name}
           COMMAND simulation_${name} --seeds 1..300 --jobs 2 --expect "${expected}")
  set_tests_properties(mutation_${name} PROPERTIES LABELS simulation TIMEOUT 1800 PROCESSORS 2)
endfunction()

# 300 seeds catch each of them many times over, so that another schedule catches it as well.
warren_mutation(ANSWER_BEFORE_SYNC "leader completeness" sim_store.cpp)
warren_mutation(FORGET_VOTE "election safety" sim_store.cpp)
warren_mutation(ACCEPT_GAPPED_BATCH "was confirmed and is"
                ${b}/session/ledger.cpp ${b}/session/host_stream.cpp)
warren_mutation(ATTACH_EARLY "was confirmed and is void" ${b}/session/host_stream.cpp)
warren_mutation(DROP_DISPATCH_MARK "without the flag" ${b}/queue_group/queue_host_deliver.cpp)
warren_mutation(FORGET_DEAD_LETTERS "has dead letters" ${b}/queue_group/dead_letter_feed.cpp)
warren_mutation(DROP_HELD "died while its consumer held it" ${b}/queue/dispatcher_limits.cpp)
warren_mutation(FORGET_READER "waits for" ${b}/queue/dispatcher_readers.cpp)
warren_mutation(RIPEN_EARLY "before its time" ${b}/queue/machine_delayed.cpp)
warren_mutation(TAKE_OLD_STAMP "was due" ${b}/raft_group/group_time.cpp)
warren_mutation(DELETE_NAMED_ENTRY "is named by the snapshot and gone"
                ${b}/cluster/group_set_storage.cpp)
warren_mutation(FORGET_RETRIES "is tried again at" ${b}/queue/dispatcher_retries.cpp)
warren_mutation(KNOW_REFUSED "was confirmed and is lost" ${b}/queue/machine.cpp)
warren_mutation(FORGET_COMING "and may hold" ${b}/queue_group/queue_host_propose.cpp)
warren_mutation(KEEP_TOO_FEW "is missing in bind" ${b}/queue/machine_streams.cpp)
warren_mutation(SPLIT_TRANSACTION "publishes of transaction" ${b}/queue_group/group_client.cpp)
warren_mutation(FORGET_RETURNED "ready, 0 unacknowledged" ${b}/queue/selection.cpp)
warren_mutation(FORGET_COMMITTED "what decides it is refused" ${b}/queue/prepared_messages.cpp)
warren_mutation(SETTLE_REGARDLESS "whose publishes are not all there" ${b}/protocols/amqp091/transaction.cpp)
