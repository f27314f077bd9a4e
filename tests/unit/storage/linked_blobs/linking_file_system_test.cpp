#include "storage/linked_blobs/linking_file_system.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/write_batch.h>

#include <atomic>
#include <fstream>
#include <list>
#include <map>
#include <random>
#include <set>

#include "storage/disk/disk_room.h"
#include "storage/disk/power_cut_file_system.h"
#include "storage/linked_blobs/blob_layout.h"
#include "storage/log_records.h"
#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

namespace fs = std::filesystem;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using Contents = std::map<std::string, std::string>;

struct ReadCounts {
  std::atomic<std::uint64_t> direct_reads = 0, bytes = 0, prefetched_bytes = 0;
  bool fails_direct_reads = false;
};

class CountedFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  CountedFile(std::unique_ptr<rocksdb::FSRandomAccessFile> file, ReadCounts& counts, bool is_direct)
      : FSRandomAccessFileOwnerWrapper(std::move(file)), counts_(counts), is_direct_(is_direct) {}

  IOStatus Read(std::uint64_t offset, std::size_t bytes, const IOOptions& options,
                rocksdb::Slice* result, char* scratch, IODebugContext* debug) const override {
    if (is_direct_ && counts_.fails_direct_reads) return IOStatus::IOError("Invalid argument");
    IOStatus status = target()->Read(offset, bytes, options, result, scratch, debug);
    if (is_direct_ && status.ok()) ++counts_.direct_reads;
    counts_.bytes += bytes;
    return status;
  }
  IOStatus Prefetch(std::uint64_t offset, std::size_t bytes, const IOOptions& options,
                    IODebugContext* debug) override {
    counts_.prefetched_bytes += bytes;
    return target()->Prefetch(offset, bytes, options, debug);
  }

 private:
  ReadCounts& counts_;
  const bool is_direct_;
};

// Can refuse links and direct I/O, counts the reads of blobs, and calls `after_step` after each
// link and each deletion of a blob's file.
class WatchedDisk : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "WatchedDisk"; }

  IOStatus LinkFile(const std::string& from, const std::string& to, const IOOptions& options,
                    IODebugContext* debug) override {
    if (refuses_links) return IOStatus::NotSupported("no hard links");
    IOStatus status = target()->LinkFile(from, to, options, debug);
    after_step();
    return status;
  }
  IOStatus DeleteFile(const std::string& name, const IOOptions& options,
                      IODebugContext* debug) override {
    IOStatus status = target()->DeleteFile(name, options, debug);
    if (status.ok() && name.contains(".blob")) after_step();
    return status;
  }
  IOStatus NewRandomAccessFile(const std::string& name, const rocksdb::FileOptions& options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                               IODebugContext* debug) override {
    const bool is_direct = options.use_direct_reads;
    if (is_direct && refuses_direct_io) return IOStatus::IOError("Invalid argument");
    IOStatus status = target()->NewRandomAccessFile(name, options, result, debug);
    // The test's own file system may have no direct I/O.
    if (!status.ok()) status = target()->NewRandomAccessFile(name, {}, result, debug);
    if (status.ok() && name.contains(".blob"))
      *result = std::make_unique<CountedFile>(std::move(*result), counts, is_direct);
    return status;
  }

  ReadCounts counts;
  bool refuses_links = false, refuses_direct_io = false;
  std::function<void()> after_step = [] {};
};

Contents read_all(const Database& database) {
  Contents found;
  const std::unique_ptr<rocksdb::Iterator> at(database.db().NewIterator({}, database.log()));
  for (at->SeekToFirst(); at->Valid(); at->Next())
    found[at->key().ToString()] = at->value().ToString();
  EXPECT_TRUE(at->status().ok()) << at->status().ToString();
  return found;
}

// The files whose names match `pattern`, in the order of their names.
std::vector<fs::path> files_in(const std::string& directory, const char* pattern) {
  std::set<fs::path> found;
  for (const auto& file : fs::directory_iterator(directory))
    if (testing::Value(file.path().string(), testing::ContainsRegex(pattern)))
      found.insert(file.path());
  return {found.begin(), found.end()};
}

// A real store on the file systems that a node uses, and a model of what it should contain.
class LinkedBlobs : public testing::Test {
 public:
  LinkedBlobs() {
    DiskRoomOptions options;
    options.directory = dir.path();
    options.write = [this](int file, const void* data, std::size_t size, off_t offset) {
      written_bytes += size;
      return ::pwrite(file, data, size, offset);
    };
    room = std::make_unique<DiskRoom>(options);
    power = std::make_shared<PowerCutFileSystem>(room->env().GetFileSystem());
    disk = std::make_shared<WatchedDisk>(power);
    env = rocksdb::NewCompositeEnv(disk);
  }

  void open(unsigned version = 3) {
    database.reset();
    DatabaseOptions options;
    options.env = env.get();
    options.rocksdb_is_tested = rocksdb_is_tested;
    database = Database::open(dir.path(), options).value();
    ASSERT_TRUE(database->set_version(version).has_value());
  }
  static std::string key(std::uint64_t index) { return log_key(group_one, raft::Index(index), 0); }
  void write(rocksdb::WriteBatch& batch) const {
    rocksdb::WriteOptions options;
    options.sync = true;
    ASSERT_TRUE(database->db().Write(options, &batch).ok());
  }
  // One batch of entries with random data.
  void put(std::uint64_t first, std::uint64_t count, std::size_t bytes = 100'000) {
    rocksdb::WriteBatch batch;
    for (std::uint64_t index = first; index < first + count; ++index) {
      std::string value = log_record_head(make_entry(1, index, ""));
      while (value.size() < bytes)
        value += Encoder().u64(random()).take();
      value.resize(bytes);
      batch.Put(database->log(), key(index), value);
      model[key(index)] = value;
    }
    write(batch);
  }
  void erase(std::uint64_t first, std::uint64_t count) {
    rocksdb::WriteBatch batch;
    if (count == 1)
      batch.Delete(database->log(), key(first));
    else
      batch.DeleteRange(database->log(), key(first), key(first + count));
    model.erase(model.lower_bound(key(first)), model.lower_bound(key(first + count)));
    write(batch);
  }
  void start_next_log() const {
    rocksdb::WriteBatch batch;
    batch.Put(database->identity(), "any", "value");
    write(batch);
    ASSERT_TRUE(database->db().Flush({}, database->identity()).ok());
  }
  void flush() const {
    ASSERT_TRUE(database->db().Flush({}, database->log()).ok());
    ASSERT_TRUE(database->db().Flush({}, database->identity()).ok());
  }
  void copy_live_data() const {
    rocksdb::CompactRangeOptions options;
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
    options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
    options.blob_garbage_collection_age_cutoff = 1;
    ASSERT_TRUE(database->db().CompactRange(options, database->log(), nullptr, nullptr).ok());
  }
  void split_blob_files_at(std::size_t bytes) const {
    ASSERT_TRUE(database->db()
                    .SetOptions(database->log(), {{"blob_file_size", std::to_string(bytes)}})
                    .ok());
  }
  // One blob file with 40 entries in one link, whose log is gone.
  void make_linked_file() {
    open();
    put(1, 40);
    flush();
    open();
    ASSERT_THAT(links(), SizeIs(1));
    ASSERT_EQ(fs::hard_link_count(links().front()), 1u);
  }
  std::vector<fs::path> links() const { return files_in(dir.path(), R"(\.blob\.[1-4]$)"); }
  std::vector<fs::path> blobs() const { return files_in(dir.path(), R"(\.blob$)"); }
  void expect_intact() {
    EXPECT_TRUE(read_all(*database) == model);
    open(database->version());
    EXPECT_TRUE(read_all(*database) == model) << "after a restart";
  }
  // Returns the errors. Every other entry must have its exact bytes.
  std::vector<std::string> read_each() {
    std::vector<std::string> errors;
    for (std::uint64_t index = 1; index <= model.size(); ++index) {
      const ReadEntry read = read_record(*database, {group_one, raft::Index(index), 0});
      if (!read.error.empty())
        errors.push_back(read.error);
      else
        EXPECT_TRUE(read.entry && model[key(index)] == log_record_head(*read.entry) +
                                                           std::string(read.entry->bytes()));
    }
    return errors;
  }

  TempDir dir;
  bool rocksdb_is_tested = true;
  std::mt19937_64 random{1};
  Contents model;
  std::atomic<std::uint64_t> written_bytes = 0;
  std::unique_ptr<DiskRoom> room;
  std::shared_ptr<PowerCutFileSystem> power;
  std::shared_ptr<WatchedDisk> disk;
  std::unique_ptr<rocksdb::Env> env;
  std::unique_ptr<Database> database;
};

void flip_bit(const fs::path& path, std::uint64_t bit) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  const auto offset = static_cast<std::streamoff>(bit / 8);
  const int byte = file.seekg(offset).get();
  file.seekp(offset).put(static_cast<char>(byte ^ (1 << bit % 8)));
}

TEST_F(LinkedBlobs, LargeEntriesAreWrittenOnce) {
  open();
  written_bytes = 0;
  for (std::uint64_t first = 1; first < 100; first += 10)
    put(first, 10);
  flush();
  EXPECT_LT(written_bytes, 10'300'000u);
  expect_intact();
}

TEST_F(LinkedBlobs, NothingIsLinkedBelowVersion3) {
  open(2);
  put(1, 40);
  flush();
  EXPECT_THAT(links(), IsEmpty());
  database.reset();
  std::string bytes;
  ASSERT_TRUE(rocksdb::ReadFileToString(rocksdb::Env::Default(), blobs().at(0), &bytes).ok());
  EXPECT_EQ(bytes.size(), 30 + 40 * (32 + 16 + 100'000) + 32u);
  open(3);
  put(41, 40);
  flush();
  EXPECT_THAT(links(), SizeIs(1));
  expect_intact();
}

TEST_F(LinkedBlobs, AnUntestedRocksDbReadsAndDeletesLinksButMakesNone) {
  make_linked_file();
  rocksdb_is_tested = false;
  open();
  put(41, 40);
  flush();
  EXPECT_THAT(links(), SizeIs(1));
  EXPECT_GT(fs::file_size(blobs().at(1)), 4'000'000u);
  expect_intact();
  copy_live_data();
  expect_intact();
  EXPECT_THAT(links(), IsEmpty());
}

TEST_F(LinkedBlobs, ALogWithManyDeletedEntriesIsNotKept) {
  open();
  disk->after_step = [] { ADD_FAILURE() << "a link was made"; };
  put(1, 40);
  erase(1, 4);
  erase(10, 1);
  erase(20, 1);
  flush();
  expect_intact();
}

TEST_F(LinkedBlobs, ALogOfSmallEntriesIsNotKept) {
  open();
  put(1, 2000, 1000);
  put(2001, 10);
  flush();
  EXPECT_THAT(links(), IsEmpty());
  expect_intact();
}

TEST_F(LinkedBlobs, AnOverwrittenEntryHasItsNewBytes) {
  open();
  put(1, 40);
  put(7, 1);
  put(8, 1, 600);
  start_next_log();
  put(9, 20);
  put(9, 1);
  flush();
  EXPECT_THAT(links(), SizeIs(1));
  expect_intact();
}

TEST_F(LinkedBlobs, ValuesBeyondTheLastLinkAreCopied) {
  open();
  for (std::uint64_t log = 0; log < max_blob_links + 2; ++log) {
    put(1 + 20 * log, 20);
    start_next_log();
  }
  flush();
  EXPECT_THAT(links(), SizeIs(max_blob_links));
  expect_intact();
}

TEST_F(LinkedBlobs, OnlyOneBlobFileLinksToALog) {
  open();
  split_blob_files_at(3'500'000);
  put(1, 40);
  flush();
  ASSERT_THAT(blobs(), SizeIs(2));
  EXPECT_THAT(links(), testing::ElementsAre(link_path(blobs().front(), 1)));
  expect_intact();
}

TEST_F(LinkedBlobs, AFlushOfAFullMemtableIsOneBlobFile) {
  open();
  put(1, 700);
  flush();
  ASSERT_THAT(blobs(), SizeIs(1));
  EXPECT_LT(fs::file_size(blobs().front()), 100'000u);
}

TEST_F(LinkedBlobs, AFileSystemWithoutHardLinksGetsCopies) {
  disk->refuses_links = true;
  open();
  put(1, 40);
  flush();
  EXPECT_GT(fs::file_size(blobs().at(0)), 4'000'000u);
  expect_intact();
}

TEST_F(LinkedBlobs, ALargeValueIsOneDirectReadUnlessItIsReadAgain) {
  make_linked_file();
  EXPECT_THAT(read_each(), IsEmpty());
  EXPECT_EQ(disk->counts.direct_reads, 40u);
  EXPECT_EQ(disk->counts.prefetched_bytes, 0u);
  EXPECT_LT(disk->counts.bytes, 4'300'000u);
  EXPECT_THAT(read_each(), IsEmpty());
  EXPECT_EQ(disk->counts.direct_reads, 40u);
}

TEST_F(LinkedBlobs, AValueMayExceedTheBufferForDirectReads) {
  open();
  put(1, 2, 5'000'000);
  flush();
  EXPECT_THAT(read_each(), IsEmpty());
  EXPECT_EQ(disk->counts.direct_reads, 6u);
  EXPECT_EQ(disk->counts.prefetched_bytes, 0u);
}

TEST_F(LinkedBlobs, AFileSystemWithoutDirectIoIsReadThroughThePageCache) {
  disk->counts.fails_direct_reads = true;
  make_linked_file();
  EXPECT_THAT(read_each(), IsEmpty());
  disk->refuses_direct_io = true;
  open();
  EXPECT_THAT(read_each(), IsEmpty());
  EXPECT_EQ(disk->counts.direct_reads, 0u);
}

TEST_F(LinkedBlobs, ScatteredSmallValuesCostLittleMoreThanTheirSize) {
  open();
  put(1, 500, 8200);
  flush();
  ASSERT_THAT(links(), SizeIs(1));
  for (std::uint64_t index = 1; index <= 500; index += 5)
    EXPECT_TRUE(read_record(*database, {group_one, raft::Index(index), 0}).entry);
  EXPECT_LT(disk->counts.bytes, 900'000u);
  EXPECT_LT(disk->counts.prefetched_bytes, 830'000u);
}

TEST_F(LinkedBlobs, LinksAreDeletedWithTheirBlobFile) {
  make_linked_file();
  erase(2, 38);
  flush();
  copy_live_data();
  expect_intact();
  EXPECT_THAT(links(), IsEmpty());
}

TEST_F(LinkedBlobs, AFlippedBitInALinkDamagesOneEntry) {
  make_linked_file();
  flip_bit(links().front(), 8 * 2'050'000ull);
  EXPECT_THAT(read_each(), testing::ElementsAre(HasSubstr(blobs().front().string())));
}

TEST_F(LinkedBlobs, ATruncatedOrMissingLinkIsDamageThatNamesIt) {
  make_linked_file();
  const std::string link = links().front();
  fs::resize_file(link, 3'050'000);
  EXPECT_THAT(read_each(), testing::AllOf(SizeIs(10), testing::Each(HasSubstr(link))));
  fs::remove(link);
  EXPECT_THAT(read_each(), testing::AllOf(SizeIs(40), testing::Each(HasSubstr(link))));
}

TEST_F(LinkedBlobs, NoFlippedBitInTheExtentsOrTheTrailerGivesWrongBytes) {
  make_linked_file();
  const fs::path blob = blobs().front();
  const std::uint64_t end = 8 * fs::file_size(blob);
  const std::uint64_t trailer_bits = 8 * BlobTrailer::encoded_bytes;
  const std::uint64_t table_bits = 8 * BlobExtent::encoded_bytes * 81;
  int noticed = 0;
  for (int round = 0; round < 40; ++round) {
    const std::uint64_t bit = end - 1 - random() % (trailer_bits + (round < 10 ? 0 : table_bits));
    SCOPED_TRACE("bit " + std::to_string(bit));
    flip_bit(blob, bit);
    open();
    noticed += read_each().empty() ? 0 : 1;
    flip_bit(blob, bit);
  }
  EXPECT_GT(noticed, 30);
}

// The store is copied as a power cut would leave it, in the middle of flushes and of deletions.
TEST_F(LinkedBlobs, ACrashAtAnyStepLosesNothingAndLeavesNoLinkBehind) {
  const TempDir copies;
  std::list<std::string> crashed;
  open();
  put(1, 20);
  start_next_log();
  put(21, 20);
  disk->after_step = [&] {
    crashed.push_back(copies.path() + "/" + std::to_string(crashed.size()));
    power->copy_as_cut(dir.path(), crashed.back(), 0);
  };
  flush();
  disk->after_step();
  copy_live_data();
  database.reset();
  EXPECT_EQ(crashed.size(), 6u);
  for (const std::string& copy : crashed) {
    SCOPED_TRACE(copy);
    auto reopened = Database::open(copy, {});
    ASSERT_TRUE(reopened.has_value()) << text_of(reopened.error());
    EXPECT_TRUE(read_all(**reopened) == model);
    rocksdb::ColumnFamilyMetaData live;
    (*reopened)->db().GetColumnFamilyMetaData((*reopened)->log(), &live);
    reopened->reset();
    EXPECT_EQ(files_in(copy, R"(\.blob$)").size(), live.blob_files.size());
    for (fs::path link : files_in(copy, R"(\.blob\.)"))
      EXPECT_TRUE(fs::exists(link.replace_extension())) << link;
  }
}

TEST_F(LinkedBlobs, RandomHistoriesMatchAModel) {
  open();
  std::set<fs::path> seen_links;
  std::uint64_t next = 1;
  for (int step = 0; step < 400; ++step) {
    const std::uint64_t choice = random() % 100, count = 1 + random() % 6;
    const std::uint64_t old = 1 + random() % next;
    if (choice < 65)
      put(std::exchange(next, next + count), count, 20 + random() % 100'000);
    else if (choice < 70)
      put(old, 1, 20 + random() % 30'000);
    else if (choice < 80)
      erase(old, count);
    else if (choice < 85)
      start_next_log();
    else if (choice < 93)
      flush();
    else if (choice < 97)
      split_blob_files_at(500'000 + random() % 4'000'000);
    else if (choice < 99)
      expect_intact();
    else
      copy_live_data();
    for (const fs::path& link : links())
      seen_links.insert(link);
  }
  expect_intact();
  EXPECT_GE(seen_links.size(), 5u);
}

}  // namespace
}  // namespace warren::storage
