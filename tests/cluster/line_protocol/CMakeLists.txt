# A node with a further protocol and a further authentication back end. It shows that both can be
# added through node/extensions.h alone.
warren_sources(sources DIR ${CMAKE_CURRENT_SOURCE_DIR})
add_executable(warren-server-line ${sources} ${CMAKE_SOURCE_DIR}/broker/node/store_options.cpp)
target_compile_options(warren-server-line PRIVATE -O0)
target_link_libraries(warren-server-line PRIVATE node)

add_test(NAME cluster_line_protocol COMMAND ${python} -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(cluster_line_protocol PROPERTIES
  LABELS cluster TIMEOUT 900 ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
warren_use_four_reactors(cluster_line_protocol)
