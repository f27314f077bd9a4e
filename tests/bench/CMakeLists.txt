# Measurements: they print figures and judge nothing. Run by `tests/run bench` alone, on cores that
# nobody else uses.
foreach(measure stream_replay delayed space connections curves)
  add_test(NAME bench_${measure} CONFIGURATIONS Bench
    COMMAND ${WARREN_VENV}/bin/python ${CMAKE_CURRENT_SOURCE_DIR}/${measure}.py)
  set_tests_properties(bench_${measure} PROPERTIES LABELS bench TIMEOUT 1200 RUN_SERIAL ON
    ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
endforeach()

add_executable(bench_floor EXCLUDE_FROM_ALL floor/main.cpp)
# The first two provide gRPC and RocksDB.
target_link_libraries(bench_floor PRIVATE proto storage ${JEMALLOC})
