add_executable(scenario_queue scenario_test.cpp)
target_link_libraries(scenario_queue PRIVATE queue GTest::gtest GTest::gtest_main)
target_compile_options(scenario_queue PRIVATE -O0)  # compiling takes longer than running
target_compile_definitions(scenario_queue PRIVATE SCENARIOS="${CMAKE_CURRENT_SOURCE_DIR}")
warren_test(scenario_queue COMMAND scenario_queue SHARDS quick asan-units)
