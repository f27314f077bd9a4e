# The broker on a disk that forgets what was not synced: kill -9 is then a power cut. Its fsync can be
# told to stand still. Same sources as warren-server but for how the store is opened.
add_executable(warren-server-power-cut ${CMAKE_SOURCE_DIR}/broker/main.cpp store_options.cpp
  still_disk.cpp)
target_link_libraries(warren-server-power-cut PRIVATE node ${JEMALLOC})
warren_link_optimised_first(warren-server-power-cut)
