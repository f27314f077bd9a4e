#include "storage/integrity/crc32c.h"

#include <dlfcn.h>

#include "storage/check.h"
#include "storage/checksum/castagnoli.h"
#include "storage/compatibility/rocksdb_version.h"

namespace warren::storage {

namespace {

#if defined(__x86_64__)
// A version that is not tested may mean something else by this function, so it gets its own.
auto choose_rocksdb_extend() {
  if (is_tested_rocksdb()) return &crc32c_extend;
  void* const own = ::dlsym(RTLD_NEXT, "_ZN7rocksdb6crc32c6ExtendEjPKcm");
  STORAGE_CHECK(own != nullptr, "RocksDB calls a function that it does not export");
  return reinterpret_cast<decltype(&crc32c_extend)>(own);
}
#endif

}  // namespace

std::uint32_t crc32c_extend(std::uint32_t crc, const char* data, std::size_t size) {
  return castagnoli_extend(crc, data, size);
}

}  // namespace warren::storage

// Elsewhere RocksDB's own is faster than the table.
#if defined(__x86_64__)
namespace rocksdb::crc32c {

std::uint32_t Extend(std::uint32_t init_crc, const char* data, std::size_t n);
std::uint32_t Extend(std::uint32_t init_crc, const char* data, std::size_t n) {
  static const auto extend = warren::storage::choose_rocksdb_extend();
  return extend(init_crc, data, n);
}

}  // namespace rocksdb::crc32c
#endif
