# Each *_fuzz.cpp is built twice over. Every build has corpus_NAME, which runs it over its corpus and
# over seeded changes of that (corpus_main.cpp). The preset "fuzz" has fuzz_NAME, which explores with
# libFuzzer and sanitizers: `tests/run fuzz` runs each for a moment; to go on for longer:
# build/fuzz/tests/fuzz/fuzz_amqp_frames -max_total_time=600 NEW_DIR CORPUS_DIR
add_custom_target(fuzzers)
if(NOT WARREN_FUZZ)
  add_library(corpus_main OBJECT corpus_main.cpp)
endif()

# The layer `codecs`: the codecs' unit tests, and the corpus of the wire formats. The other
# corpora need the queues and the catalog, which take far longer to compile, so only `tests/run full`
# sanitizes them. Sanitized code is slow, so a corpus gets fewer changes than in other builds.
if(WARREN_SANITIZE)
  add_custom_target(codec_tests)
  foreach(codec amqp amqp10 mqtt stomp stream_protocol kafka)
    add_dependencies(codec_tests unit_${codec}_codec)
    add_test(NAME sanitized_${codec}_codec COMMAND unit_${codec}_codec --gtest_brief=1)
    set_tests_properties(sanitized_${codec}_codec PROPERTIES LABELS codecs)
  endforeach()
  set(seed_and_changes 2 4000)
endif()

function(warren_fuzzer name)
  cmake_parse_arguments(ARG "" "SOURCE" "DEPS" ${ARGN})
  set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  if(NOT WARREN_FUZZ)
    add_executable(corpus_${name} ${ARG_SOURCE})
    target_link_libraries(corpus_${name} PRIVATE corpus_main ${ARG_DEPS})
    add_test(NAME corpus_${name} COMMAND corpus_${name} ${corpus} ${seed_and_changes})
    set_tests_properties(corpus_${name} PROPERTIES LABELS unit)
    if(WARREN_SANITIZE AND NOT name MATCHES "^(replica|storage|auth)_")
      add_dependencies(codec_tests corpus_${name})
      set_property(TEST corpus_${name} APPEND PROPERTY LABELS codecs)
    endif()
    return()
  endif()
  add_executable(fuzz_${name} ${ARG_SOURCE})
  target_link_libraries(fuzz_${name} PRIVATE ${ARG_DEPS})
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  add_dependencies(fuzzers fuzz_${name})
  # What a run finds goes to the first folder; the second is only read.
  file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/found/${name})
  add_test(NAME fuzz_${name}
    COMMAND fuzz_${name} -seed=1 -runs=50000 -max_len=4096
      ${CMAKE_CURRENT_BINARY_DIR}/found/${name} ${corpus})
  set_tests_properties(fuzz_${name} PROPERTIES LABELS fuzz TIMEOUT 120)
endfunction()

foreach(part frames methods tables properties deaths)
  warren_fuzzer(amqp_${part} SOURCE amqp/${part}_fuzz.cpp DEPS amqp_codec)
endforeach()
foreach(part frames messages)
  warren_fuzzer(amqp10_${part} SOURCE amqp10/${part}_fuzz.cpp DEPS amqp10_codec)
endforeach()
# Only the parsers of the front end, so that the fuzz preset need not build the whole broker.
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

add_executable(fuzz_seeds seeds.cpp)
target_compile_options(fuzz_seeds PRIVATE -O0)  # compiling takes longer than running
target_link_libraries(fuzz_seeds PRIVATE queue_group catalog_group)
# Formats change, and the corpus must follow: "fuzz_seeds tests/fuzz/corpus" writes it anew.
set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
add_test(NAME fuzz_seeds_are_in_the_corpus COMMAND sh -c
  "rm -rf seeds && $<TARGET_FILE:fuzz_seeds> seeds && ! (diff -rq seeds ${corpus} | grep -v '^Only in ${corpus}')")
set_tests_properties(fuzz_seeds_are_in_the_corpus PROPERTIES LABELS unit)
