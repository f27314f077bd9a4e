# A cluster without its sockets in one process, from a seed.
add_library(simulation_store STATIC sim_store.cpp)
target_link_libraries(simulation_store PUBLIC cluster)
warren_sources(sources DIR ${CMAKE_CURRENT_SOURCE_DIR} EXCLUDE /sim_store.cpp$)
add_library(simulation_objects OBJECT ${sources})
target_link_libraries(simulation_objects PUBLIC simulation_store service)
if(NOT WARREN_SANITIZE)
  target_link_libraries(simulation_objects PUBLIC ${JEMALLOC})
endif()

add_executable(simulation)
set_target_properties(simulation PROPERTIES LINKER_LANGUAGE CXX)
target_link_libraries(simulation PRIVATE simulation_objects)
add_test(NAME simulation COMMAND simulation --seeds 1..1000 --jobs 2)
set_tests_properties(simulation PROPERTIES LABELS simulation TIMEOUT 3600 PROCESSORS 2)
add_test(NAME simulation_settles_in_doubt COMMAND simulation --seed 673)
set_tests_properties(simulation_settles_in_doubt PROPERTIES LABELS simulation)
add_test(NAME simulation_forgotten_leader COMMAND simulation --seed 3040)
set_tests_properties(simulation_forgotten_leader PROPERTIES LABELS simulation)
add_test(NAME simulation_mqtt_subscribers COMMAND simulation --seeds 1000000001..1000000008 --jobs 2)
set_tests_properties(simulation_mqtt_subscribers PROPERTIES LABELS simulation PROCESSORS 2)

# A range in which a kind of fault never happens must fail.
add_test(NAME simulation_without_faults COMMAND simulation --seeds 1..100 --jobs 2 --calm)
set_tests_properties(simulation_without_faults PROPERTIES LABELS simulation TIMEOUT 1800 PROCESSORS 2
                     PASS_REGULAR_EXPRESSION "never happened: crash"
                     FAIL_REGULAR_EXPRESSION "seed [0-9]+:")

# Sets `result` to the units that contain the given sources, with the patched copies in their place.
function(mutated_units result name)
  set(libraries)
  if(WARREN_UNITY)
    list(TRANSFORM ARGN REPLACE "(${library_folder}).*" "\\1" OUTPUT_VARIABLE libraries)
    list(REMOVE_DUPLICATES libraries)
  endif()
  set(units)
  foreach(library IN LISTS libraries)
    set(sources ${mutated_in_${library}})
    foreach(original IN LISTS ARGN)
      list(TRANSFORM sources REPLACE "^${original}$" "../mutations/${name}/${original}")
    endforeach()
    warren_unit(unit ${name}/${library} ${sources})
    list(APPEND units ${unit})
  endforeach()
  set(${result} ${units} PARENT_SCOPE)
endfunction()

# Optimising a mutated unit takes longer than running the few seeds that catch it. The linker keeps
# the first copy of an inline function, so the optimised objects of the busiest libraries come first.
function(skip_optimisation target)
  target_compile_options(${target} PRIVATE -O0)
  foreach(library queue queue_group session raft raft_group cluster catalog)
    target_sources(${target} PRIVATE
      "$<FILTER:$<TARGET_OBJECTS:${library}>,EXCLUDE,[.]mutated[.]cpp>")
  endforeach()
endfunction()

# A mutation is the same program built wrong on purpose, by a patch whose first line has a piece of
# the violation that must catch it. 300 seeds catch each of them. A patch that few seeds catch names
# one to begin with, which only saves time.
file(GLOB patches CONFIGURE_DEPENDS mutations/*.patch)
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
  file(STRINGS ${patch} originals REGEX "^--- ")
  list(TRANSFORM originals REPLACE "^--- " "")
  set(folder ${CMAKE_CURRENT_BINARY_DIR}/mutations/${name})
  list(TRANSFORM originals PREPEND ${folder}/ OUTPUT_VARIABLE copies)
  list(TRANSFORM originals PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE inputs)
  # A patch that no longer fits stops the build.
  add_custom_command(OUTPUT ${copies} DEPENDS ${patch} ${inputs}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${folder}
    COMMAND cp --parents ${originals} ${folder}
    COMMAND patch --quiet --forward --fuzz=0 --no-backup-if-mismatch -p0 -d ${folder} -i ${patch}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_source_files_properties(${copies} PROPERTIES HEADER_FILE_ONLY ${WARREN_UNITY})
  # These objects are linked before the libraries, whose own objects are then not needed.
  mutated_units(units ${name} ${originals})
  add_executable(simulation_${name} ${copies} ${units})
  target_link_libraries(simulation_${name} PRIVATE simulation_objects)
  if(WARREN_UNITY)
    skip_optimisation(simulation_${name})
  endif()
  add_test(NAME mutation_${name}
           COMMAND simulation_${name} --seeds ${first}..${last} --jobs 2 --expect "${expected}")
  set_tests_properties(mutation_${name} PROPERTIES LABELS simulation TIMEOUT 1800 PROCESSORS 2)
endforeach()
