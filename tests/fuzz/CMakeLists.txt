# Every build has corpus_NAME, which runs a *_fuzz.cpp over its corpus and over seeded changes of that
# (corpus_main.cpp). The preset asan-ubsan also has fuzz_NAME, which explores with libFuzzer.
set(layer unit)
add_library(corpus_main OBJECT corpus_main.cpp)

# Sanitized code is slow, so a corpus gets fewer changes than in other builds.
if(WARREN_SANITIZE)
  set(seed_and_changes 2 4000)
endif()

function(warren_fuzzer name)
  cmake_parse_arguments(ARG "" "SOURCE" "DEPS" ${ARGN})
  set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  add_executable(corpus_${name} ${ARG_SOURCE})
  target_link_libraries(corpus_${name} PRIVATE corpus_main ${ARG_DEPS})
  # CI sanitizes only the wire formats. The queues and the catalog take far longer to compile.
  set(sanitized codecs)
  if(name MATCHES "^(replica|storage|auth|commands)_")
    set(sanitized asan-units)
  endif()
  warren_test(corpus_${name} COMMAND corpus_${name} ${corpus} ${seed_and_changes}
    SHARDS quick ${sanitized})
  if(NOT WARREN_FUZZ)
    return()
  endif()
  add_executable(fuzz_${name} ${ARG_SOURCE})
  target_link_libraries(fuzz_${name} PRIVATE ${ARG_DEPS})
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  # libFuzzer draws a new seed, and prints it. It writes to the first folder, and only reads the second.
  set(found ${CMAKE_CURRENT_BINARY_DIR}/found/${name})
  file(MAKE_DIRECTORY ${found})
  warren_test(fuzz_${name} COMMAND fuzz_${name} -max_total_time=180 -timeout=60 -max_len=4096
    ${found} ${corpus} SHARDS fuzz PROPERTIES PROCESSORS 2)
endfunction()

foreach(part frames methods tables properties deaths)
  warren_fuzzer(amqp_${part} SOURCE amqp/${part}_fuzz.cpp DEPS amqp_codec)
endforeach()
foreach(part frames messages)
  warren_fuzzer(amqp10_${part} SOURCE amqp10/${part}_fuzz.cpp DEPS amqp10_codec)
endforeach()
# Only the parsers of the front end, so that the sanitized builds need not build the whole broker.
set(amqp10 ${CMAKE_SOURCE_DIR}/broker/protocols/amqp10)
add_library(amqp10_parsers STATIC ${amqp10}/management/request.cpp ${amqp10}/filters/source_filters.cpp)
target_link_libraries(amqp10_parsers PUBLIC selector)
warren_fuzzer(amqp10_requests SOURCE amqp10/requests_fuzz.cpp DEPS amqp10_parsers)
warren_fuzzer(kafka_requests SOURCE kafka/requests_fuzz.cpp DEPS kafka_codec records)
warren_fuzzer(mqtt_packets SOURCE mqtt/packets_fuzz.cpp DEPS mqtt_codec)
warren_fuzzer(record_batches SOURCE records/batches_fuzz.cpp DEPS records)
warren_fuzzer(stomp_frames SOURCE stomp/frames_fuzz.cpp DEPS stomp_codec)
warren_fuzzer(stream_protocol_frames SOURCE stream_protocol/frames_fuzz.cpp
  DEPS stream_protocol_codec records)
foreach(part batches entries snapshots catalog streams)
  warren_fuzzer(replica_${part} SOURCE replica/${part}_fuzz.cpp DEPS mqtt_state catalog_group)
endforeach()
warren_fuzzer(selector_expressions SOURCE selector/expressions_fuzz.cpp DEPS selector)
warren_fuzzer(auth_scopes SOURCE auth/scopes_fuzz.cpp DEPS auth_backends)
warren_fuzzer(storage_records SOURCE storage/records_fuzz.cpp DEPS storage base)
warren_fuzzer(proxy_headers SOURCE net/proxy_headers_fuzz.cpp DEPS net)
warren_fuzzer(websocket SOURCE net/websocket_fuzz.cpp DEPS net)
warren_fuzzer(certificate_names SOURCE tls/certificate_names_fuzz.cpp DEPS tls)

# An input of these targets is a long sequence of commands, so few changes fit into some seconds.
set(seed_and_changes 1 100)
warren_fuzzer(commands_queues SOURCE commands/queues_fuzz.cpp DEPS mqtt_state kafka_groups)
warren_fuzzer(commands_catalog SOURCE commands/catalog_fuzz.cpp DEPS catalog storage)
warren_fuzzer(commands_dead_letters SOURCE commands/dead_letters_fuzz.cpp DEPS service)
foreach(name commands_queues commands_catalog commands_dead_letters)
  target_compile_options(corpus_${name} PRIVATE -O0)  # compiling takes longer than running
  if(WARREN_FUZZ)
    target_sources(fuzz_${name} PRIVATE commands/step_mutator.cpp)
  endif()
endforeach()
warren_test(commands_have_the_released_results SHARDS quick COMMAND
  ${CMAKE_CURRENT_SOURCE_DIR}/commands/released_digests.sh check ${CMAKE_CURRENT_BINARY_DIR})

add_executable(fuzz_seeds seeds.cpp)
target_compile_options(fuzz_seeds PRIVATE -O0)  # compiling takes longer than running
target_link_libraries(fuzz_seeds PRIVATE queue_group catalog_group)
# Formats change, and the corpus must follow: "fuzz_seeds tests/fuzz/corpus" writes it anew.
set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
warren_test(fuzz_seeds_are_in_the_corpus SHARDS quick COMMAND sh -c
  "rm -rf seeds && $<TARGET_FILE:fuzz_seeds> seeds && ! (diff -rq seeds ${corpus} | grep -v '^Only in ${corpus}')")
add_dependencies(for-quick fuzz_seeds)
add_dependencies(for-unit fuzz_seeds)
