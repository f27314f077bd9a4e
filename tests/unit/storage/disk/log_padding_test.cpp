#include "storage/disk/log_padding.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/write_batch.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <random>
#include <set>
#include <thread>

#include "storage/disk/disk_room.h"
#include "storage/integrity/wal_check.h"
#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

namespace fs = std::filesystem;

TEST(LogPadding, FewSmallWritesGrowTheFile) {
  LogPadding padding;
  int grown = 0;
  for (std::uint64_t end = 1200; end <= 12'000'000; end += 1200) {
    grown += !padding.extends_past(end - 1);
    EXPECT_LE(padding.on_write(end, 1200), end + 65536);
  }
  EXPECT_LT(grown, 250);
}

TEST(LogPadding, SmallWritesBetweenLargeOnesAddLittle) {
  LogPadding padding;
  for (std::uint64_t end = 100'000; end < 10'000'000; end += 101'000) {
    EXPECT_LT(padding.on_write(end, 100'000), end + LogPadding::page_bytes);
    EXPECT_LT(padding.on_write(end + 1000, 1000), end + 1000 + LogPadding::page_bytes);
  }
}

TEST(LogPadding, WritesOfSomeDozenMessagesMostlyOverwriteAndAlwaysEndWithAPage) {
  LogPadding padding;
  int grown = 0;
  for (std::uint64_t end = 30'000; end <= 30'000'000; end += 30'000) {
    grown += !padding.extends_past(end - 1);
    const std::uint64_t padded = padding.on_write(end, 30'000);
    EXPECT_EQ(padded % LogPadding::page_bytes, 0u);
    EXPECT_GE(padded, end);
    EXPECT_LE(padded, end + (512u << 10));
  }
  EXPECT_LT(grown, 80);
}

// A real store on a disk that remembers what each log contained at its last sync.
class PaddedStore {
 public:
  explicit PaddedStore(unsigned version = 3, DiskRoomOptions disk = {},
                       DatabaseOptions options = {}) {
    disk.directory = dir_.path();
    disk.sync = [this](int file) { return sync(file); };
    room_ = std::make_unique<DiskRoom>(disk);
    options.env = &room_->env();
    database = Database::open(dir_.path(), options).value();
    EXPECT_TRUE(database->set_version(version).has_value());
  }
  ~PaddedStore() { before_sync = nullptr; }

  static std::string key(std::size_t number) { return std::to_string(100'000 + number); }
  static std::string read(const fs::path& path) {
    std::string bytes;
    EXPECT_TRUE(rocksdb::ReadFileToString(rocksdb::Env::Default(), path, &bytes).ok());
    return bytes;
  }

  void put(const std::string& value) {
    write(database->log(), key(acknowledged.size()), value);
    acknowledged.push_back(value);
  }
  void fill() {
    while (acknowledged.size() < 60 || (database->version() >= 3 && padding_bytes() < 4096)) {
      ASSERT_LT(acknowledged.size(), 100u) << "the log is not padded";
      put(std::string(1000, 'x'));
    }
  }
  // The previous log stays, because the column family "log" is not flushed.
  void start_next_log() {
    write(database->identity(), "any", "value");
    EXPECT_TRUE(database->db().Flush({}, database->identity()).ok());
  }

  WalReport check() const { return check_wal(*rocksdb::Env::Default(), dir_.path()); }
  fs::path log() const { return fs::path(dir_.path()) / synced_.rbegin()->first; }
  std::uint64_t records_end() const {
    const WalReport report = check();
    return report.verdict == WalVerdict::padded ? report.keep : fs::file_size(log());
  }
  std::uint64_t padding_bytes() const { return fs::file_size(log()) - records_end(); }

  // Leaves out the sync mark, which a power cut may lose, and whose copy would be detected.
  void copy_as_crashed(const fs::path& copy, std::mt19937_64& random) {
    for (const auto& file : fs::directory_iterator(dir_.path())) {
      const fs::path name = file.path().filename();
      if (name.extension() == ".log")
        std::ofstream(copy / name) << crashed(synced_[name], read(file.path()), random);
      else if (name != "warren-synced" && name != "LOG")
        fs::copy_file(file.path(), copy / name);
    }
  }

  std::function<void()> before_sync;
  std::vector<std::string> acknowledged;
  int sync_error = 0;  // for the next sync of a log

 private:
  // A killed process leaves the first pages of its write. A power cut leaves any of the sectors,
  // with the old or the new file size. A truncation reaches the disk as zeros.
  static std::string crashed(std::string old, std::string now, std::mt19937_64& random) {
    if (old == now) return now;
    if (random() % 4 == 0) {
      const auto same = static_cast<std::size_t>(std::ranges::mismatch(old, now).in1 - old.begin());
      now.resize(std::min(now.size(), (same / 4096 + random() % 3) * 4096));
      return old.replace(0, now.size(), now);
    }
    const std::size_t size = random() % 2 ? old.size() : now.size();
    old.resize(size);
    now.resize(size);
    for (std::size_t at = 0; at < size; at += 512)
      if (random() % 3 != 0) old.replace(at, 512, now, at, 512);
    return old;
  }

  void write(rocksdb::ColumnFamilyHandle* family, const std::string& name,
             const std::string& value) {
    rocksdb::WriteBatch batch;
    batch.Put(family, name, value);
    rocksdb::WriteOptions options;
    options.sync = true;
    EXPECT_TRUE(database->db().Write(options, &batch).ok());
    database->mark_synced();
  }

  int sync(int file) {
    if (std::this_thread::get_id() != thread_) return 0;
    const fs::path path = fs::read_symlink("/proc/self/fd/" + std::to_string(file));
    if (path.extension() != ".log") return 0;
    if (before_sync) before_sync();
    errno = std::exchange(sync_error, 0);
    if (errno != 0) return -1;
    synced_[path.filename()] = read(path);
    return 0;
  }

  const std::thread::id thread_ = std::this_thread::get_id();
  TempDir dir_;
  std::map<fs::path, std::string> synced_;
  std::unique_ptr<DiskRoom> room_;

 public:
  std::unique_ptr<Database> database;  // last, because closing it syncs
};

void expect_recovery(const PaddedStore& store, const std::string& copy, Loss loss) {
  const auto opened = Database::open(copy, {});
  ASSERT_TRUE(opened.has_value()) << text_of(opened.error());
  const Database& database = **opened;
  EXPECT_EQ(database.loss(), loss);
  for (std::size_t i = 0; i < store.acknowledged.size(); ++i) {
    std::string value;
    ASSERT_TRUE(database.db().Get({}, database.log(), PaddedStore::key(i), &value).ok()) << i;
    ASSERT_TRUE(value == store.acknowledged[i]) << i;
  }
}

// Some values end one byte into a sector, with a byte that is one bit away from padding.
std::string awkward_value(const PaddedStore& store, std::mt19937_64& random) {
  constexpr std::size_t record_overhead = 30;
  if (random() % 12 == 0)
    return std::string(1025 - (store.records_end() + record_overhead) % 512, '\xa4');
  return std::string(random() % 3000, random() % 4 == 0 ? LogPadding::byte : 'x');
}

void crash_at_every_sync(std::uint64_t seed, std::set<WalVerdict>& seen) {
  std::mt19937_64 random(seed);
  PaddedStore store;
  store.put("first");
  store.before_sync = [&] {
    for (int i = 0; i < 3 && !testing::Test::HasFailure(); ++i) {
      const TempDir copy;
      store.copy_as_crashed(copy.path(), random);
      const WalReport report = check_wal(*rocksdb::Env::Default(), copy.path());
      ASSERT_NE(report.verdict, WalVerdict::corrupt) << report.text << " at " << report.offset;
      ASSERT_GT(report.batches, store.acknowledged.size());  // one batch has the disk id
      if (seen.insert(report.verdict).second || random() % 50 == 0)
        expect_recovery(store, copy.path(),
                        report.verdict == WalVerdict::torn ? Loss::torn_tail : Loss::none);
    }
  };
  for (int i = 0; i < 100; ++i) {
    if (i == 50) store.start_next_log();
    if (i >= 80 && i <= 90)  // the medium ones add more padding, and the large one exceeds it
      store.put(std::string(i == 90 ? 300'000 : random() % 60'000, 'y'));
    else
      store.put(awkward_value(store, random));
  }
  store.database.reset();
}

TEST(LogPadding, NoCrashLosesAnAcknowledgedWriteOrLooksLikeCorruption) {
  const int base = GTEST_FLAG_GET(random_seed);
  SCOPED_TRACE("repeat with --gtest_random_seed=" + std::to_string(base));
  std::set<WalVerdict> seen;
  for (std::uint64_t i = 0; i < 3; ++i)
    crash_at_every_sync(static_cast<std::uint64_t>(base) * 3 + i, seen);
  EXPECT_EQ(seen, (std::set{WalVerdict::intact, WalVerdict::padded, WalVerdict::torn}));
}

TEST(LogPadding, AStoreBelowLevel3HasNone) {
  PaddedStore store(2);
  store.before_sync = [&] { EXPECT_EQ(store.check().verdict, WalVerdict::intact); };
  store.fill();
}

TEST(LogPadding, AStoreOnAnUntestedRocksDbHasNone) {
  PaddedStore store(3, {}, {.rocksdb_is_tested = false});
  for (int write = 0; write < 100; ++write) {
    store.put(std::string(1000, 'x'));
    ASSERT_EQ(store.padding_bytes(), 0u);
  }
}

TEST(LogPadding, AClosedStoreHasNone) {
  PaddedStore store;
  store.fill();
  store.database.reset();
  EXPECT_EQ(store.check().verdict, WalVerdict::intact);
}

TEST(LogPadding, AWriteThatFindsTheDiskFullIsRepeated) {
  PaddedStore store;
  store.fill();
  const std::uint64_t batches = store.check().batches;
  store.sync_error = ENOSPC;
  store.put("y");
  EXPECT_EQ(store.check().batches, batches + 1);
  EXPECT_LT(store.padding_bytes(), 100u);
}

TEST(LogPadding, AFileSystemWithoutDirectIoGetsTheSameBytes) {
  DiskRoomOptions disk;
  disk.write = [](int file, const void* data, std::size_t size, off_t offset) -> ssize_t {
    if ((::fcntl(file, F_GETFL) & O_DIRECT) == 0) return ::pwrite(file, data, size, offset);
    errno = EINVAL;
    return -1;
  };
  PaddedStore buffered(3, disk), direct;
  buffered.fill();
  direct.fill();
  EXPECT_EQ(buffered.check().verdict, WalVerdict::padded);
  EXPECT_EQ(buffered.check().batches, direct.check().batches);
  EXPECT_EQ(buffered.padding_bytes(), direct.padding_bytes());
}

TEST(LogPadding, AWriteWhosePaddingDoesNotFitGoesWithoutIt) {
  bool is_nearly_full = false;
  DiskRoomOptions disk;
  disk.on_wait = [](auto) { FAIL() << "the write waits for space"; };
  disk.write = [&](int file, const void* data, std::size_t size, off_t offset) -> ssize_t {
    if (!is_nearly_full || size < LogPadding::page_bytes) return ::pwrite(file, data, size, offset);
    errno = ENOSPC;
    return -1;
  };
  PaddedStore store(3, disk);
  store.fill();
  const std::uint64_t batches = store.check().batches;
  is_nearly_full = true;
  store.put("y");
  EXPECT_EQ(store.check().verdict, WalVerdict::intact);
  is_nearly_full = false;
  store.put("z");
  EXPECT_EQ(store.check().batches, batches + 2);
}

TEST(LogPadding, AFlippedBitOnEitherSideOfTheLastRecordsEndIsCorruption) {
  PaddedStore store;
  store.fill();
  const std::string bytes = PaddedStore::read(store.log());
  const std::uint64_t end = store.records_end();
  for (std::uint64_t at = end - 1030; at < bytes.size(); at += at < end + 16 ? 1 : 499) {
    std::fstream file(store.log());
    const auto offset = static_cast<std::streamoff>(at);
    file.seekp(offset).put(static_cast<char>(bytes[at] ^ (1 << at % 8))).flush();
    ASSERT_EQ(store.check().verdict, WalVerdict::corrupt) << at << " of " << end;
    file.seekp(offset).put(bytes[at]);
  }
}

TEST(LogPadding, SyncedRecordsThatRevertToPaddingAreDetected) {
  PaddedStore store;
  store.fill();
  const auto lost = static_cast<std::streamoff>(store.records_end());
  store.put("one");
  const std::string padding(store.records_end() - lost, LogPadding::byte);
  store.put("two");
  store.database.reset();
  std::fstream(store.log()).seekp(lost) << padding;
  EXPECT_EQ(store.check().verdict, WalVerdict::corrupt);
  std::fstream(store.log()).seekp(lost) << padding << padding << padding;
  EXPECT_EQ(Database::open(store.log().parent_path(), {}).value()->loss(), Loss::synced_data);
}

}  // namespace
}  // namespace warren::storage
