# docs/internals/tests.md explains the runs, the shards and the layers.
find_package(GTest REQUIRED)
include(runner/register.cmake)
add_dependencies(suite_programs warren-server warrenctl warren-perf warren-own-folder
  warren-server-line warren-server-power-cut)
foreach(shard quick asan-nodes gcc)
  add_dependencies(for-${shard} warren-server warrenctl)
endforeach()

foreach(folder scenario simulation cluster packages interop web manual tidy fuzz bench)
  add_subdirectory(${folder})
endforeach()
include(long_forms.cmake)

set(layer unit)

# One executable for each library. tests/unit mirrors the sources: tests/unit/raft tests raft/.
# Nothing is optimised, because compiling these tests takes longer than running them.
function(warren_unit_test name)
  cmake_parse_arguments(ARG "" "EXCLUDE" "DIR;DEPS" ${ARGN})
  warren_sources(sources DIR ${ARG_DIR} EXCLUDE "${ARG_EXCLUDE}")
  add_executable(unit_${name} ${sources})
  target_compile_options(unit_${name} PRIVATE -O0)
  target_link_options(unit_${name} PRIVATE LINKER:--as-needed,--gc-sections)
  target_link_libraries(unit_${name} PRIVATE ${ARG_DEPS} GTest::gtest GTest::gmock GTest::gtest_main)
  set(sanitized asan-units)
  if(name MATCHES _codec$)
    set(sanitized codecs)
  endif()
  warren_test(unit_${name} COMMAND unit_${name} SHARDS quick ${sanitized} PROPERTIES TIMEOUT 900)
endfunction()

foreach(folder raft storage)
  warren_unit_test(${folder} DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/${folder} DEPS ${folder})
endforeach()
foreach(folder base amqp_codec routing queue session selector catalog runtime auth config metrics net
               tls json inspect raft_group queue_group catalog_group peers cluster service protocols/amqp091
               protocols/http protocols/prometheus amqp_client stream_client shovel migration node auth_backends
               amqp10_codec protocols/amqp10 failover_test history bucket stream_log records jobs federation http_client
               archive)
  cmake_path(GET folder FILENAME name)
  warren_unit_test(${name} DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/${folder} DEPS ${name})
endforeach()
set(protocols ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/protocols)
foreach(name mqtt stomp stream_protocol kafka)
  warren_unit_test(${name}_codec DIR ${protocols}/${name}/codec DEPS ${name}_codec)
  warren_unit_test(${name} DIR ${protocols}/${name} EXCLUDE "/${name}/(codec|state|groups|transactions)/" DEPS ${name})
endforeach()
warren_unit_test(mqtt_state DIR ${protocols}/mqtt/state DEPS mqtt_state)
warren_unit_test(kafka_groups DIR ${protocols}/kafka/groups ${protocols}/kafka/transactions
  DEPS kafka_groups)
# These tests compute a lot. The linker keeps the first copy of an inline function, which should be
# the library's optimised one.
foreach(library queue session catalog routing)
  target_sources(unit_${library} PRIVATE $<TARGET_OBJECTS:${library}>)
endforeach()
set_tests_properties(unit_storage unit_queue PROPERTIES COST 400)
target_link_libraries(unit_service PRIVATE amqp091)
target_link_libraries(unit_inspect PRIVATE node)
foreach(target unit_node unit_inspect)
  target_sources(${target} PRIVATE ${CMAKE_SOURCE_DIR}/broker/node/store_options.cpp)
endforeach()
target_link_libraries(unit_queue_group PRIVATE catalog_group)
target_compile_definitions(unit_queue_group PRIVATE
  OLDER_BUILDS="${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/queue_group/older")

foreach(name install_packages version quickstart)
  warren_test(${name} SCRIPT unit/deploy/${name}_test.py SHARDS quick)
endforeach()
foreach(name build_progress compose_ports install_cmake package_libraries)
  warren_test(${name} PYTEST unit/deploy/${name}_test.py SHARDS quick)
endforeach()
warren_test(runner PYTEST runner SHARDS quick PROPERTIES COST 100)

# The library has only headers, so its tests use the front ends.
warren_unit_test(protocols_common DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/protocols/common
  DEPS amqp091 amqp10 stomp)

# Its tests ask a real HTTP server.
warren_unit_test(perf DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/perf DEPS perf)
warren_unit_test(ctl DIR ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/ctl DEPS ctl http)

add_dependencies(for-no-unity warren-server warrenctl warren-perf)
