#include "storage/compatibility/rocksdb_version.h"

#include <gtest/gtest.h>

namespace warren::storage {
namespace {

TEST(RocksDbVersion, OnlyTheListedVersionsAreTested) {
  for (const char* version : {"7.8", "9.10"})
    EXPECT_TRUE(is_tested_rocksdb(version, version)) << version;
  for (const char* version : {"7.9", "8.9", "9.1", "9.11", "10.10", ""})
    EXPECT_FALSE(is_tested_rocksdb(version, version)) << version;
}

TEST(RocksDbVersion, ALibraryThatDiffersFromTheHeadersIsNotTested) {
  EXPECT_FALSE(is_tested_rocksdb("9.11", "9.10"));
  EXPECT_FALSE(is_tested_rocksdb("9.10", "9.9"));
}

}  // namespace
}  // namespace warren::storage
