# A node with a further protocol and a further authentication back end. It shows that both can be
# added through node/extensions.h alone.
warren_sources(sources DIR ${CMAKE_CURRENT_SOURCE_DIR})
add_executable(warren-server-line ${sources} ${CMAKE_SOURCE_DIR}/broker/node/store_options.cpp)
target_compile_options(warren-server-line PRIVATE -O0)
target_link_libraries(warren-server-line PRIVATE node web_assets)

warren_test(cluster_line_protocol PYTEST . FOUR_REACTORS SHARDS suites tsan)
