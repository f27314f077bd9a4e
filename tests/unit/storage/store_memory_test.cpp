#include "storage/store_memory.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <cstdint>
#include <string>

#include "storage/keys.h"
#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

TEST(StoreMemory, CountsBlobFilesAndTheIndexesOfTables) {
  const TempDir dir;
  const TestStore store(dir.path());
  const Database& database = *store.database;
  const std::uint64_t before = file_memory_bytes(database);
  rocksdb::WriteBatch batch;
  batch.Put(database.log(), log_key(raft::GroupId(1), raft::Index(1), 0), std::string(4096, 'x'));
  ASSERT_TRUE(database.db().Write({}, &batch).ok());
  ASSERT_TRUE(database.db().Flush({}, database.log()).ok());
  std::uint64_t tables = 0;
  ASSERT_TRUE(database.db().GetAggregatedIntProperty(
      rocksdb::DB::Properties::kEstimateTableReadersMem, &tables));
  EXPECT_GT(tables, before);
  EXPECT_GT(file_memory_bytes(database), tables);
}

}  // namespace
}  // namespace warren::storage
