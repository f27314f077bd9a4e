// Preloaded into a node, it makes RocksDB and gRPC report versions that are not tested. With
// OTHER_CHECKSUM in the environment, RocksDB also writes its logs with a checksum that Warren does
// not know.
#include <dlfcn.h>

#include <cstdint>
#include <cstdlib>
#include <string>

#define ROCKSDB_EXTEND "_ZN7rocksdb6crc32c6ExtendEjPKcm"

std::string other_grpc_version() asm("_ZN4grpc7VersionB5cxx11Ev");
std::string other_rocksdb_version(bool) asm("_ZN7rocksdb23GetRocksVersionAsStringB5cxx11Eb");
std::uint32_t other_checksum(std::uint32_t, const char*, std::size_t) asm(ROCKSDB_EXTEND);

std::string other_grpc_version() {
  return "1.999.0";
}

std::string other_rocksdb_version(bool) {
  return "99.1";
}

std::uint32_t other_checksum(std::uint32_t crc, const char* data, std::size_t size) {
  static const auto original =
      reinterpret_cast<decltype(&other_checksum)>(::dlsym(RTLD_NEXT, ROCKSDB_EXTEND));
  static const std::uint32_t change = std::getenv("OTHER_CHECKSUM") != nullptr ? 0x5555 : 0;
  return original(crc ^ change, data, size) ^ change;
}
