# A cluster without its sockets in one process, from a seed.
add_library(simulation_store STATIC sim_store.cpp)
target_link_libraries(simulation_store PUBLIC cluster)
warren_sources(sources DIR ${CMAKE_CURRENT_SOURCE_DIR} EXCLUDE /sim_store.cpp$)
add_library(simulation_objects OBJECT ${sources})
target_link_libraries(simulation_objects PUBLIC simulation_store service mqtt_session)
if(NOT WARREN_SANITIZE)
  target_link_libraries(simulation_objects PUBLIC ${JEMALLOC})
endif()

add_executable(simulation)
set_target_properties(simulation PROPERTIES LINKER_LANGUAGE CXX)
target_link_libraries(simulation PRIVATE simulation_objects)
add_test(NAME simulation COMMAND simulation --seeds 1..300 --jobs 2)
# Only `tests/run full` runs this one.
add_test(NAME simulation_further_seeds CONFIGURATIONS Full
  COMMAND simulation --seeds 301..1000 --jobs 2)
set_tests_properties(simulation simulation_further_seeds PROPERTIES
  LABELS simulation TIMEOUT 3600 PROCESSORS 2)

# Seeds that reach a rare case.
function(warren_simulation_seed name seed)
  add_test(NAME simulation_${name} COMMAND simulation --seed ${seed})
  set_tests_properties(simulation_${name} PROPERTIES LABELS simulation)
endfunction()
warren_simulation_seed(settles_in_doubt 673)
warren_simulation_seed(forgotten_leader 3040)
# A node crashes, and closing one of its MQTT sessions starts a snapshot.
warren_simulation_seed(store_used_in_crash 6005)
# Two peers report the same rollback, and remember different runs of the node.
warren_simulation_seed(rollback_reported_twice 5302)
# A node crashes after it has noticed a rollback, and before it has synced that.
warren_simulation_seed(crash_after_rollback 2498)
# The reply to a basic.get arrives after its node was declared dead and the message was settled.
warren_simulation_seed(late_get_reply 4051)
# A new link drains a queue whose group applies no more entries.
warren_simulation_seed(drain_in_idle_group 1519)

add_test(NAME simulation_mqtt_subscribers COMMAND simulation --seeds 1000000001..1000000008 --jobs 2)
set_tests_properties(simulation_mqtt_subscribers PROPERTIES LABELS simulation PROCESSORS 2)

# A range in which a kind of fault never happens must fail.
add_test(NAME simulation_without_faults COMMAND simulation --seeds 1..100 --jobs 2 --calm)
set_tests_properties(simulation_without_faults PROPERTIES LABELS simulation TIMEOUT 1800 PROCESSORS 2
                     PASS_REGULAR_EXPRESSION "never happened: crash"
                     FAIL_REGULAR_EXPRESSION "seed [0-9]+:")

# One program contains all mutations, and --mutation activates one of them. Its patched objects are
# linked before the libraries, whose own versions of them are then not needed.
set(folder ${CMAKE_CURRENT_BINARY_DIR}/mutations)
list(TRANSFORM mutated_sources PREPEND ${folder}/ OUTPUT_VARIABLE copies)
list(TRANSFORM mutated_sources PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE originals)
add_custom_command(OUTPUT ${copies} DEPENDS mutations/apply ${patches} ${originals}
  COMMAND tests/simulation/mutations/apply ${folder} ${mutated_sources}
  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_source_files_properties(${copies} PROPERTIES HEADER_FILE_ONLY ON)
add_executable(simulation_mutated ${copies})
target_link_libraries(simulation_mutated PRIVATE simulation_objects)
list(TRANSFORM mutated_sources REPLACE "(${library_folder}).*" "\\1" OUTPUT_VARIABLE libraries)
list(REMOVE_DUPLICATES libraries)
foreach(library IN LISTS libraries)
  list(TRANSFORM mutated_in_${library} PREPEND ../mutations/ OUTPUT_VARIABLE sources)
  warren_unit(unit mutated/${library} tests/simulation/mutation.h ${sources})
  target_sources(simulation_mutated PRIVATE ${unit})
endforeach()
add_test(NAME mutation_none COMMAND simulation_mutated --seeds 1..16 --jobs 2)
set_tests_properties(mutation_none PROPERTIES LABELS simulation PROCESSORS 2)

# A patch's first line has a piece of the violation that must catch it within 300 seeds. A patch that
# few seeds catch names one to begin with, which only saves time.
foreach(patch ${patches})
  cmake_path(GET patch STEM name)
  file(STRINGS ${patch} expected REGEX "^Caught by: ")
  string(REPLACE "Caught by: " "" expected "${expected}")
  file(STRINGS ${patch} first REGEX "^First seed: ")
  string(REPLACE "First seed: " "" first "${first}")
  if(NOT first)
    set(first 1)
  endif()
  math(EXPR last "${first} + 299")
  add_test(NAME mutation_${name} COMMAND simulation_mutated --mutation ${name}
           --seeds ${first}..${last} --jobs 2 --expect "${expected}")
  set_tests_properties(mutation_${name} PROPERTIES LABELS simulation TIMEOUT 1800 PROCESSORS 2)
endforeach()
