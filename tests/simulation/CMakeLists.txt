# A cluster without its sockets in one process, from a seed.
add_library(simulation_store STATIC sim_store.cpp)
target_link_libraries(simulation_store PUBLIC cluster)
warren_sources(sources DIR ${CMAKE_CURRENT_SOURCE_DIR} EXCLUDE /sim_store.cpp$)
add_library(simulation_objects OBJECT ${sources})
target_link_libraries(simulation_objects PUBLIC simulation_store service mqtt_session kafka)
if(NOT WARREN_SANITIZE)
  target_link_libraries(simulation_objects PUBLIC ${JEMALLOC})
endif()

add_executable(simulation)
set_target_properties(simulation PROPERTIES LINKER_LANGUAGE CXX)
target_link_libraries(simulation PRIVATE simulation_objects)

# A range of seeds uses all cores.
include(ProcessorCount)
ProcessorCount(cores)
add_test(NAME simulation COMMAND simulation --seeds 1..100 --check-cases)
add_test(NAME simulation_more_seeds COMMAND simulation --seeds 101..150)
# Only `tests/run full` runs these two.
add_test(NAME simulation_further_seeds CONFIGURATIONS Full
  COMMAND simulation --seeds 151..1000 --check-cases)
add_test(NAME simulation_new_seeds CONFIGURATIONS Full
  COMMAND simulation --new-seeds 200 --check-cases)
# Runs without faults have no violation, and fail because they miss rare cases.
add_test(NAME simulation_without_faults
  COMMAND simulation --seeds 1..20 --calm --check-cases --attempts 0)
set_tests_properties(simulation simulation_more_seeds simulation_further_seeds simulation_new_seeds
  simulation_without_faults PROPERTIES LABELS simulation TIMEOUT 3600 PROCESSORS ${cores})
set_tests_properties(simulation PROPERTIES LABELS "simulation;quick")
set_tests_properties(simulation_without_faults PROPERTIES
  PASS_REGULAR_EXPRESSION "never reached: crash .*, 0 with a violation: FAILED")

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

# A patch begins with a piece of the violation that must catch it, and the rare case that it needs.
foreach(patch ${patches})
  cmake_path(GET patch STEM name)
  file(READ ${patch} text)
  if(NOT text MATCHES "^Caught by: ([^\n]+)\nRare case: ([^\n]+)\n")
    message(FATAL_ERROR "${patch} must begin with a line 'Caught by: ' and a line 'Rare case: '.")
  endif()
  add_test(NAME mutation_${name} COMMAND simulation_mutated --mutation ${name}
           --case "${CMAKE_MATCH_2}" --seeds 1..300 --expect "${CMAKE_MATCH_1}")
  set_tests_properties(mutation_${name} PROPERTIES LABELS simulation TIMEOUT 1800)
endforeach()

# Without a mutation, nothing is caught.
add_test(NAME mutation_none COMMAND simulation_mutated --case "synced writes lost" --seeds 1..2
         --expect "votes, but may lack synced writes")
set_tests_properties(mutation_none PROPERTIES LABELS simulation
  PASS_REGULAR_EXPRESSION "NOT caught in 2 runs.*2 of them reached" FAIL_REGULAR_EXPRESSION "again:")
