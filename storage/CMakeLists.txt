find_package(RocksDB REQUIRED)
warren_library(checksum DIR ${CMAKE_CURRENT_SOURCE_DIR}/checksum)
# The shared library: crc32c.cpp puts the processor's CRC in the place of its own (see crc32c.h).
warren_library(storage DIR ${CMAKE_CURRENT_SOURCE_DIR} EXCLUDE /storage/checksum/
  DEPS checksum raft RocksDB::rocksdb-shared Threads::Threads ${CMAKE_DL_LIBS})
