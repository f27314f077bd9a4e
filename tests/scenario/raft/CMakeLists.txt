file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_executable(scenario_raft ${sources})
target_link_libraries(scenario_raft PRIVATE raft GTest::gtest)
target_compile_options(scenario_raft PRIVATE -O0)  # compiling takes longer than running
target_compile_definitions(scenario_raft PRIVATE SCENARIOS="${CMAKE_CURRENT_SOURCE_DIR}")
gtest_discover_tests(scenario_raft PROPERTIES LABELS scenario DISCOVERY_TIMEOUT 60)
