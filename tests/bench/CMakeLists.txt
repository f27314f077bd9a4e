# Measurements: they print figures and judge nothing. Run by `tests/run bench` alone, on cores that
# nobody else uses.
foreach(measure stream_replay long_streams delayed order_keys space connections curves many_links)
  add_test(NAME bench_${measure} CONFIGURATIONS Bench
    COMMAND ${WARREN_VENV}/bin/python ${CMAKE_CURRENT_SOURCE_DIR}/${measure}.py)
  set_tests_properties(bench_${measure} PROPERTIES LABELS bench TIMEOUT 1200 RUN_SERIAL ON
    ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
endforeach()

add_executable(bench_committer committer/main.cpp)
target_link_libraries(bench_committer PRIVATE storage GTest::gtest)
add_test(NAME bench_committer CONFIGURATIONS Bench COMMAND bench_committer)
set_tests_properties(bench_committer PROPERTIES LABELS bench TIMEOUT 1200 RUN_SERIAL ON)

# The minimal broker of `compare --floor`. `peers` and `storage` provide gRPC and RocksDB.
add_executable(bench_floor floor/main.cpp)
target_link_libraries(bench_floor PRIVATE amqp_codec peers storage ${JEMALLOC})
add_test(NAME cluster_bench_floor
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q ${CMAKE_CURRENT_SOURCE_DIR}/floor_test.py)
set_tests_properties(cluster_bench_floor PROPERTIES LABELS cluster TIMEOUT 300
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
