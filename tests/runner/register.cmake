# warren_test, which registers every test and assigns it to shards. Each name in shards.txt is a
# ctest label, and has a target for-NAME that builds what its tests need.
set(WARREN_VENV ${CMAKE_SOURCE_DIR}/build/venv CACHE PATH "Python environment with the clients")
set(python ${WARREN_VENV}/bin/python)

add_custom_target(suite_programs)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/shards.txt)
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/shards.txt rows REGEX "^[a-z]")
foreach(row IN LISTS rows)
  string(REGEX MATCHALL "[^ ]+" columns ${row})
  list(POP_FRONT columns name run preset mode)
  set(mode_of_${name} ${mode})
  set(run_of_${name} ${run})
  add_custom_target(for-${name})
  if(nodes IN_LIST columns)
    add_dependencies(for-${name} suite_programs)
  endif()
endforeach()

# warren_test(NAME PYTEST|SCRIPT|COMMAND ARGUMENT... [OPTION...]). Python's paths are relative to
# the current folder.
#
#   SHARDS NAME...   by default `suites`, or `upgrades` with RELEASED
#   RELEASED         it needs the server of the last release
#   TIMED            a script with limits on times or rates, which a timing shard then repeats
#   FOUR_REACTORS    instead of two, for suites that assert no rate and no short latency
#   ENV, PROPERTIES  further variables, and properties for ctest
#
# A test of CI also gets the label in the variable `layer`. Its pytest cases with the marker `slow`
# run in the shard `variants` instead, and those with the marker `timing` also run in a timing
# shard.
function(warren_test name)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "RELEASED;TIMED;FOUR_REACTORS" ""
    "PYTEST;SCRIPT;COMMAND;SHARDS;ENV;PROPERTIES")
  set(command ${ARG_COMMAND})
  if(ARG_PYTEST)
    set(command ${python} -m pytest -q --maxfail=5)
  elseif(ARG_SCRIPT)
    set(command ${python})
    list(APPEND ARG_PROPERTIES SKIP_RETURN_CODE 77)
  endif()
  foreach(word IN LISTS ARG_PYTEST ARG_SCRIPT)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${word})
      cmake_path(ABSOLUTE_PATH word NORMALIZE)
    endif()
    list(APPEND command ${word})
  endforeach()
  if(ARG_FOUR_REACTORS)
    list(APPEND ARG_ENV WARREN_TEST_REACTORS=4)
  endif()
  if(ARG_RELEASED)
    list(APPEND ARG_PROPERTIES FIXTURES_REQUIRED released)
  endif()
  if(NOT ARG_SHARDS AND ARG_RELEASED)
    set(ARG_SHARDS upgrades)
  elseif(NOT ARG_SHARDS)
    set(ARG_SHARDS suites)
  endif()

  set(timing timing-clients)
  if(layer STREQUAL "cluster")
    set(timing timing-cluster)
  endif()
  list(GET ARG_SHARDS 0 first)
  if(ARG_PYTEST AND run_of_${first} STREQUAL "ci")
    # pytest exits with 5 if no case has the marker.
    set(if_any sh -c "\"$@\" || test $? = 5" -)
    warren_register(${name}_slow variants ${if_any} ${command} -m slow)
    warren_register(${name}_timed ${timing} ${if_any} ${command} -m timing)
    list(APPEND command -m "not slow")
  elseif(ARG_TIMED)
    list(APPEND ARG_SHARDS ${timing})
  endif()
  warren_register(${name} "${ARG_SHARDS}" ${command})
endfunction()

# A part of warren_test, whose options it reads. A plain `ctest` has only the tests of CI.
function(warren_register name labels program)
  list(GET labels 0 first)
  if(run_of_${first} STREQUAL "ci")
    add_test(NAME ${name} COMMAND ${program} ${ARGN})
    list(APPEND labels ${layer})
    set(limit_s 2400)
    if(mode_of_${first} STREQUAL "background")
      set(limit_s 4800)  # it can wait for all suites
    endif()
  else()
    add_test(NAME ${name} CONFIGURATIONS Full COMMAND ${program} ${ARGN})
    set(limit_s 7200)
  endif()
  foreach(label IN LISTS labels)
    if(NOT run_of_${label})
      message(FATAL_ERROR "The test ${name} is in '${label}', which tests/runner/shards.txt lacks.")
    elseif(TARGET ${program})
      add_dependencies(for-${label} ${program})
    endif()
  endforeach()
  set(variables WARREN_TEST_BUILD=${CMAKE_BINARY_DIR} ${ARG_ENV})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" ENVIRONMENT "${variables}"
    TIMEOUT ${limit_s} ${ARG_PROPERTIES})
endfunction()
