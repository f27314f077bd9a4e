# Precompiles the headers that many units include, for Clang. Each set of headers extends another.
#
# target_precompile_headers is not used: its output contains the checkout's path, so ccache could
# not share any object between checkouts. Here, ccache reads a checksum of the preprocessed text
# instead (NAME.pch.sum).

# The compiler needs a main file. Any header outside the checkout will do.
find_file(first_header stdint.h REQUIRED)
string(TOUPPER ${CMAKE_BUILD_TYPE} type)
separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")
get_directory_property(options COMPILE_OPTIONS)
list(FILTER options INCLUDE REGEX "^-(W|fsanitize|-no-default-config)")
set(definitions "$<TARGET_PROPERTY:shovel,COMPILE_DEFINITIONS>")
set(compile ${CMAKE_CXX_COMPILER} ${flags} ${options} -g0 -pthread
  ${CMAKE_CXX23_STANDARD_COMPILE_OPTION} "-D$<JOIN:${definitions},$<SEMICOLON>-D>"
  -DGTEST_HAS_PTHREAD=1 -ffile-prefix-map=${CMAKE_SOURCE_DIR}=. -x c++-header ${first_header})
cmake_path(RELATIVE_PATH CMAKE_SOURCE_DIR BASE_DIRECTORY ${CMAKE_BINARY_DIR} OUTPUT_VARIABLE root)

# Clang's validation would require a file for each optimisation level. Ninja keeps them current.
function(warren_use_precompiled name target)
  set(file ${CMAKE_BINARY_DIR}/precompiled_${name}.pch)
  add_dependencies(${target} precompiled_${name})
  set_source_files_properties(${ARGN} TARGET_DIRECTORY ${target} PROPERTIES OBJECT_DEPENDS ${file}
    COMPILE_FLAGS "-pthread -Xclang -fno-validate-pch -include-pch \"${file}\"")
endfunction()

# Precompiles HEADERS on top of the set EXTENDS, for the TARGETS that exist in this build.
function(warren_precompile name)
  cmake_parse_arguments(ARG "" EXTENDS "HEADERS;TARGETS;DEPENDS" ${ARGN})
  set(file ${CMAKE_BINARY_DIR}/precompiled_${name}.pch)
  if(NOT WARREN_UNITY)  # which must notice a missing include of Warren's own headers
    list(FILTER ARG_HEADERS EXCLUDE REGEX "^(broker|proto)/")
  endif()
  list(TRANSFORM ARG_HEADERS PREPEND --include= OUTPUT_VARIABLE includes)
  list(PREPEND includes ${includes_of_${ARG_EXTENDS}})
  set(includes_of_${name} ${includes} PARENT_SCOPE)
  set(base)
  if(ARG_EXTENDS)
    set(base_file ${CMAKE_BINARY_DIR}/precompiled_${ARG_EXTENDS}.pch)
    set(base -Xclang -fno-validate-pch -include-pch ${base_file})
    list(APPEND ARG_DEPENDS ${base_file} precompiled_${ARG_EXTENDS})
  endif()
  add_custom_command(OUTPUT ${file} BYPRODUCTS ${file}.sum DEPFILE ${file}.d
    DEPENDS ${CMAKE_CXX_COMPILER} ${ARG_DEPENDS}
    COMMAND ${compile} ${includes} -I${root} -I. -E -dD -MD -MQ ${file} -MF ${file}.d -o ${file}.ii
    COMMAND sha256sum < ${file}.ii > ${file}.sum
    COMMAND ${CMAKE_COMMAND} -E env ${allocator} ${compile} ${base} ${includes}
            -I${CMAKE_SOURCE_DIR} -isystem ${CMAKE_BINARY_DIR}
            -fpch-instantiate-templates -Xclang -fno-pch-timestamp -o ${file}
    COMMAND_EXPAND_LISTS VERBATIM)
  add_custom_target(precompiled_${name} DEPENDS ${file})
  foreach(target IN LISTS ARG_TARGETS)
    if(TARGET ${target})
      get_target_property(folder ${target} SOURCE_DIR)
      get_target_property(sources ${target} SOURCES)
      list(FILTER sources INCLUDE REGEX "\\.(cpp|cc)$")
      list(TRANSFORM sources PREPEND ${folder}/ REGEX "^[^/]")
      warren_use_precompiled(${name} ${target} ${sources})
    endif()
  endforeach()
endfunction()

if(TARGET simulation)
  get_directory_property(fuzz_targets DIRECTORY tests/fuzz BUILDSYSTEM_TARGETS)
  get_directory_property(simulation_targets DIRECTORY tests/simulation BUILDSYSTEM_TARGETS)
  get_directory_property(unit_tests DIRECTORY tests BUILDSYSTEM_TARGETS)
  list(FILTER unit_tests INCLUDE REGEX "^unit_")
endif()
set(googletest gtest/gtest.h gmock/gmock.h)

# A target uses the last set that names it.
warren_precompile(standard
  HEADERS algorithm array atomic charconv chrono deque expected filesystem fstream functional future
    map memory mutex optional random ranges set span string thread variant vector fmt/format.h
    fmt/ranges.h absl/container/btree_map.h absl/container/btree_set.h boost/container/flat_map.hpp
    boost/container/small_vector.hpp boost/unordered/unordered_flat_map.hpp
    queue unordered_map unordered_set
  TARGETS raft storage proto base amqp_codec routing session config metrics history peers stream_log
    kafka_codec stream_protocol_codec)
warren_precompile(catalog EXTENDS standard
  HEADERS broker/catalog/catalog.h broker/base/codec.h broker/amqp_codec/properties.h
    broker/amqp10_codec/basic_view.h
  TARGETS amqp10_codec selector catalog auth json inspect mqtt_codec stomp_codec records jobs
    ${fuzz_targets})
warren_precompile(tests EXTENDS standard HEADERS ${googletest} TARGETS ${unit_tests} scenario_raft)

# A target that gets Asio's headers must link `runtime`, which has Asio's compiled part.
warren_precompile(asio EXTENDS catalog
  HEADERS boost/asio/as_tuple.hpp boost/asio/awaitable.hpp boost/asio/co_spawn.hpp
    boost/asio/generic/stream_protocol.hpp boost/asio/io_context.hpp boost/asio/ip/tcp.hpp
    boost/asio/local/stream_protocol.hpp boost/asio/steady_timer.hpp boost/asio/use_awaitable.hpp
    boost/json.hpp broker/config/settings.h broker/runtime/reactor.h
  TARGETS tls net amqp_client perf warren-perf auth_backends prometheus shovel migration ctl
    federation stream_client failover_test warrenctl corpus_auth_scopes corpus_proxy_headers
    corpus_websocket)
warren_precompile(asio_tests EXTENDS asio HEADERS ${googletest}
  TARGETS unit_runtime unit_tls unit_net unit_amqp_client unit_perf unit_auth_backends unit_shovel
    unit_federation unit_migration unit_failover_test unit_prometheus unit_mqtt)
warren_precompile(service EXTENDS asio
  HEADERS broker/service/channel.h broker/service/client.h broker/service/reactor_contexts.h
    broker/net/buffered_stream.h broker/protocols/common/client_connection.h
  TARGETS service amqp091 amqp10 mqtt_session mqtt stomp stream_protocol kafka http warren-server
    warren-server-power-cut warren-server-line)
warren_precompile(service_tests EXTENDS service HEADERS ${googletest}
  TARGETS unit_amqp091 unit_stream_protocol unit_kafka unit_protocols_common unit_http unit_node unit_ctl)

warren_precompile(queue EXTENDS catalog HEADERS broker/queue/dispatch/dispatcher.h
  TARGETS queue unit_queue scenario_queue)
warren_precompile(queue_group EXTENDS queue DEPENDS proto_sources
  HEADERS broker/queue_group/queue_replicas.h broker/queue_group/leader/queue_leader.h
    broker/queue_group/session/queue_session.h proto/command.pb.h
  TARGETS queue_group unit_queue_group mqtt_state unit_mqtt_state fuzz_seeds corpus_replica_batches
    corpus_replica_entries corpus_replica_snapshots corpus_replica_catalog corpus_replica_streams
    raft_group catalog_group kafka_groups unit_kafka_groups)
warren_precompile(cluster EXTENDS queue_group HEADERS broker/cluster/lane/lanes.h
  TARGETS cluster archive node unit_archive unit_cluster unit_service unit_inspect
    ${simulation_targets})
warren_use_precompiled(cluster service ${CMAKE_BINARY_DIR}/broker/unity/broker.service.backend.cpp)
