# A cluster without its sockets in one process, from a seed.
add_library(simulation_store STATIC sim_store.cpp)
target_link_libraries(simulation_store PUBLIC cluster)
warren_sources(sources DIR ${CMAKE_CURRENT_SOURCE_DIR} EXCLUDE /sim_store.cpp$)
add_library(simulation_objects OBJECT ${sources})
target_link_libraries(simulation_objects PUBLIC simulation_store archive service mqtt_session kafka)
if(NOT WARREN_SANITIZE)
  target_link_libraries(simulation_objects PUBLIC ${JEMALLOC})
endif()

add_executable(simulation)
set_target_properties(simulation PROPERTIES LINKER_LANGUAGE CXX)
target_link_libraries(simulation PRIVATE simulation_objects)
warren_link_optimised_first(simulation service cluster queue_group raft_group queue raft session)

# A range of seeds uses all cores.
include(ProcessorCount)
ProcessorCount(cores)
function(warren_simulation name shards)
  warren_test(${name} COMMAND simulation ${ARGN} SHARDS ${shards} PROPERTIES PROCESSORS ${cores} COST 200)
endfunction()
warren_simulation(simulation_first_seeds "quick;asan-nodes" --seeds 1..20)
warren_simulation(simulation simulation --seeds 21..150 --check-cases)
warren_simulation(simulation_further_seeds seeds --seeds 151..1000 --check-cases)
warren_simulation(simulation_new_seeds seeds --new-seeds 200 --check-cases)
foreach(profile membership moves logs_in_a_storm archive)
  warren_simulation(simulation_of_${profile} seeds --seeds 1..200 --profile ${profile})
endforeach()
# Runs without faults have no violation, and fail because they miss rare cases.
warren_simulation(simulation_without_faults simulation --seeds 1..10 --calm --check-cases --attempts 0)
set_tests_properties(simulation_without_faults PROPERTIES
  PASS_REGULAR_EXPRESSION "never reached: crash .*, 0 with a violation: FAILED")

# One program contains all mutations, and --mutation activates one of them.
file(GLOB patches CONFIGURE_DEPENDS mutations/*.patch)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${patches})
foreach(patch IN LISTS patches)
  file(STRINGS ${patch} patched REGEX "^--- ")
  list(TRANSFORM patched REPLACE "^--- " "")
  list(APPEND mutated_sources ${patched})
endforeach()
list(REMOVE_DUPLICATES mutated_sources)
set(folder ${CMAKE_CURRENT_BINARY_DIR}/mutations)
list(TRANSFORM mutated_sources PREPEND ${folder}/ OUTPUT_VARIABLE copies)
list(TRANSFORM mutated_sources PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE originals)
add_custom_command(OUTPUT ${copies} DEPENDS mutations/apply ${patches} ${originals}
  COMMAND tests/simulation/mutations/apply ${folder} ${mutated_sources}
  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_source_files_properties(${copies} PROPERTIES HEADER_FILE_ONLY ON)
add_executable(simulation_mutated ${copies})
target_link_libraries(simulation_mutated PRIVATE simulation_objects)
target_compile_options(simulation_mutated PRIVATE ${light_options})

# Each unit with a patched source is compiled again. These objects are linked before the libraries,
# whose own versions of them are then not needed.
list(JOIN mutated_sources | is_patched)
foreach(source IN LISTS mutated_sources)
  get_property(sources GLOBAL PROPERTY unit_of_${source})
  if(NOT sources)
    set(sources ${source})
  endif()
  list(GET sources 0 first)
  list(TRANSFORM sources PREPEND ../mutations/ REGEX "^(${is_patched})$")
  warren_unit(unit mutated/${first} tests/simulation/mutation.h ${sources})
  target_sources(simulation_mutated PRIVATE ${unit})
endforeach()

# A patch begins with a piece of the violation that must catch it, and the rare case that it needs.
foreach(patch ${patches})
  cmake_path(GET patch STEM name)
  file(READ ${patch} text)
  if(NOT text MATCHES "^Caught by: ([^\n]+)\nRare case: ([^\n]+)\n")
    message(FATAL_ERROR "${patch} must begin with a line 'Caught by: ' and a line 'Rare case: '.")
  endif()
  warren_test(mutation_${name} SHARDS simulation COMMAND simulation_mutated --mutation ${name}
    --case "${CMAKE_MATCH_2}" --seeds 1..300 --expect "${CMAKE_MATCH_1}")
endforeach()

# Without a mutation, nothing is caught.
warren_test(mutation_none COMMAND simulation_mutated --case "synced writes lost" --seeds 1..2
  --expect "votes, but may lack synced writes" SHARDS simulation PROPERTIES
  PASS_REGULAR_EXPRESSION "NOT caught in 2 runs.*2 of them reached" FAIL_REGULAR_EXPRESSION "again:")
