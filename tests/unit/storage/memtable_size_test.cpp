#include "storage/memtable_size.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

TEST(MemtableSize, TheLastOfManyChangesApplies) {
  for (const bool reduced : {true, false}) {
    TempDir dir;
    TestStore store(dir.path());
    {
      ReadPool pool(*store.database);
      MemtableSize size(pool);
      for (int change = 0; change < 9; ++change)
        size.set_reduced(change % 2 == 0);
      size.set_reduced(reduced);
    }
    EXPECT_EQ(store.database->db().GetOptions(store.database->log()).write_buffer_size,
              DatabaseOptions().memtable_bytes / (reduced ? 8 : 1));
  }
}

}  // namespace
}  // namespace warren::storage
