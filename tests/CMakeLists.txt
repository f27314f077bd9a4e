# A test's label is its layer (tests/run --help). The further label `quick` adds a suite to the quick
# run, and `timing` marks one with limits on times or rates. A test with CONFIGURATIONS Quick or Full
# exists only in that run.
find_package(GTest REQUIRED)
include(GoogleTest)

# One executable for each library. tests/unit mirrors the sources: tests/unit/raft tests raft/.
# Nothing is optimised, because compiling these tests takes longer than running them.
function(warren_unit_test name)
  cmake_parse_arguments(ARG "" "DIR;EXCLUDE" "DEPS" ${ARGN})
  warren_sources(sources DIR ${ARG_DIR} EXCLUDE "${ARG_EXCLUDE}")
  if(sources)
    add_executable(unit_${name} ${sources})
    target_compile_options(unit_${name} PRIVATE -O0)
    # Each test starts a process, and loading libraries takes longer than most tests.
    target_link_options(unit_${name} PRIVATE LINKER:--as-needed,--gc-sections)
    target_link_libraries(unit_${name} PRIVATE ${ARG_DEPS} GTest::gtest GTest::gmock GTest::gtest_main)
    gtest_discover_tests(unit_${name} PROPERTIES LABELS unit TIMEOUT 180 DISCOVERY_TIMEOUT 60)
  endif()
endfunction()

foreach(folder raft storage)
  warren_unit_test(${folder} DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/${folder} DEPS ${folder})
endforeach()
foreach(folder base amqp_codec routing queue session selector catalog runtime auth config metrics net
               tls json inspect raft_group queue_group catalog_group peers cluster service protocols/amqp091
               protocols/http protocols/prometheus amqp_client stream_client shovel migration node auth_backends
               amqp10_codec protocols/amqp10 failover_test history log records jobs federation)
  cmake_path(GET folder FILENAME name)
  warren_unit_test(${name} DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/${folder} DEPS ${name})
endforeach()
set(protocols ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/protocols)
foreach(name mqtt stomp stream_protocol kafka)
  warren_unit_test(${name}_codec DIR ${protocols}/${name}/codec DEPS ${name}_codec)
  warren_unit_test(${name} DIR ${protocols}/${name} EXCLUDE "/${name}/(codec|state|groups)/" DEPS ${name})
endforeach()
warren_unit_test(mqtt_state DIR ${protocols}/mqtt/state DEPS mqtt_state)
warren_unit_test(kafka_groups DIR ${protocols}/kafka/groups DEPS kafka_groups)
# The image is built without the tests' sources.
if(TARGET unit_queue_group)
  # These tests compute a lot. The linker keeps the first copy of an inline function, which should be
  # the library's optimised one.
  foreach(library queue session catalog routing)
    target_sources(unit_${library} PRIVATE $<TARGET_OBJECTS:${library}>)
  endforeach()
  target_link_libraries(unit_service PRIVATE amqp091)
  target_link_libraries(unit_inspect PRIVATE node)
  foreach(target unit_node unit_inspect)
    target_sources(${target} PRIVATE ${CMAKE_SOURCE_DIR}/broker/node/store_options.cpp)
  endforeach()
  target_link_libraries(unit_queue_group PRIVATE catalog_group)
  target_compile_definitions(unit_queue_group PRIVATE
    OLDER_BUILDS="${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/queue_group/older")
endif()

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME install_packages COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/unit/deploy/install_packages_test.py)
set_tests_properties(install_packages PROPERTIES LABELS unit)
add_test(NAME version COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/unit/deploy/version_test.py)
set_tests_properties(version PROPERTIES LABELS unit)
add_test(NAME quickstart COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/unit/deploy/quickstart_test.py)
set_tests_properties(quickstart PROPERTIES LABELS unit TIMEOUT 600)
set(WARREN_VENV ${CMAKE_SOURCE_DIR}/build/venv CACHE PATH "Python environment with the clients")
add_test(NAME runner
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q ${CMAKE_CURRENT_SOURCE_DIR}/runner)
set_tests_properties(runner PROPERTIES LABELS unit COST 100)

# The library has only headers, so its tests use the front ends.
warren_unit_test(protocols_common DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/protocols/common
  DEPS amqp091 amqp10 stomp)

# Its tests ask a real HTTP server.
warren_unit_test(perf DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/perf DEPS perf)
warren_unit_test(ctl DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/ctl DEPS ctl http)

foreach(layer scenario simulation cluster cluster/containers cluster/disks packages interop web manual tidy fuzz bench)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${layer}/CMakeLists.txt)
    add_subdirectory(${layer})
  endif()
endforeach()
