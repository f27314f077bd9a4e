#include "storage/linked_blobs/wal_scanner.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <random>

#include "storage/integrity/crc32c.h"
#include "storage/wal_format.h"
#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

using Kind = WalOperation::Kind;

// The log is written by RocksDB, so these tests fail if a new release changes its format.
class ScannedLog : public testing::Test {
 public:
  void write() {
    ASSERT_TRUE(database->db().Write({}, &batch).ok());
    batch.Clear();
  }
  std::string file() const {
    std::string bytes;
    for (const auto& one : std::filesystem::directory_iterator(dir.path()))
      if (one.path().extension() == ".log")
        EXPECT_TRUE(rocksdb::ReadFileToString(rocksdb::Env::Default(), one.path(), &bytes).ok());
    return bytes;
  }
  // The operations on the family "log", found in pieces of up to `max_piece` bytes.
  std::vector<WalOperation> scan(std::string_view bytes, std::size_t max_piece) {
    std::vector<WalOperation> found;
    WalScanner scanner(0, [&](const WalOperation& operation) {
      if (operation.family == log->GetID()) found.push_back(operation);
    });
    while (scanner.size() < bytes.size())
      scanner.append(bytes.substr(scanner.size(), 1 + random() % max_piece));
    return found;
  }

  TempDir dir;
  std::unique_ptr<Database> database = Database::open(dir.path(), {}).value();
  rocksdb::ColumnFamilyHandle* log = database->log();
  rocksdb::WriteBatch batch;
  std::mt19937_64 random{1};
};

std::string value_at(const std::string& file, const WalValue& value) {
  std::string bytes;
  for (std::uint64_t i = 0; i < value.size; ++i)
    bytes += file.at(wal::advance(value.offset, i));
  return bytes;
}

TEST_F(ScannedLog, FindsValuesWhereverABlockEnds) {
  std::vector<std::string> values;
  // Each small batch starts from 0 to 39 bytes before the end of a block.
  for (std::uint64_t gap = 0; gap < 40; ++gap) {
    const std::uint64_t overhead = 3 * wal::header_size + wal::batch_header_size + 7;
    const std::uint64_t rest = wal::left_in_block(file().size());
    for (const std::uint64_t size : {rest + 2 * wal::block_size - overhead - gap, 2 * gap}) {
      std::string& value = values.emplace_back(size, '\0');
      std::ranges::generate(value, [&] { return static_cast<char>(random()); });
      batch.Put(log, "k", value);
      write();
      if (size > wal::block_size && rest > wal::header_size)
        ASSERT_EQ(wal::left_in_block(file().size()) % wal::block_size, gap);
    }
  }
  const std::string bytes = file();
  for (const std::size_t max_piece : {1, 100, 1'000'000}) {
    const std::vector<WalOperation> found = scan(bytes, max_piece);
    ASSERT_EQ(found.size(), values.size());
    for (std::size_t i = 0; i < values.size(); ++i) {
      const std::string record = "k" + values[i];
      EXPECT_TRUE(value_at(bytes, found[i].value) == values[i]) << "value " << i;
      EXPECT_EQ(found[i].value.crc, crc32c_mask(crc32c_extend(0, record.data(), record.size())));
    }
  }
}

TEST_F(ScannedLog, FindsDeletionsAmongOtherFamilies) {
  batch.Delete(log, "one");
  batch.Put(database->identity(), "other", "value");
  batch.DeleteRange(log, "from", "to");
  write();
  const std::vector<WalOperation> found = scan(file(), 3);
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(found[0].kind, Kind::erase);
  EXPECT_EQ(found[0].key, "one");
  EXPECT_EQ(found[1].kind, Kind::erase_range);
  EXPECT_EQ(found[1].key, "from");
  EXPECT_EQ(found[1].end, "to");
}

TEST_F(ScannedLog, AnUnknownOperationHidesOnlyTheRestOfItsBatch) {
  batch.Put(log, "before", "1");
  batch.PutLogData("unknown");
  batch.Put(log, "after", "2");
  write();
  batch.Put(log, "next", "3");
  write();
  const std::vector<WalOperation> found = scan(file(), 3);
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(found[0].key, "before");
  EXPECT_EQ(found[1].key, "next");
}

}  // namespace
}  // namespace warren::storage
