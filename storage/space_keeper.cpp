#include "storage/space_keeper.h"

#include <rocksdb/db.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "storage/group_log.h"
#include "storage/keys.h"
#include "storage/record_filter.h"
#include "storage/snapshot_store.h"

namespace warren::storage {

namespace {

using std::chrono::seconds;

constexpr seconds patience{10};        // until little garbage is worth a sweep
constexpr seconds long_patience{300};  // until garbage of unknown size is, beside clients
// A survey takes one such part of the time at most: beside clients, and beside a copy or nobody. It
// must not be long out of date, since copies and the disk's bound go by it.
constexpr int survey_share = 10;
constexpr int free_survey_share = 4;
constexpr std::size_t samples = 64;  // entries of a group
// What is written between two looks while nobody publishes, and how long that must have been so.
constexpr std::uint64_t quiet_writes = 500;
constexpr std::uint64_t quiet_octets = 128u << 10;  // acks of some ten thousand messages
constexpr seconds quiet_time{8};

std::uint64_t property(const Database& database, rocksdb::ColumnFamilyHandle* family,
                       const std::string& name) {
  std::uint64_t value = 0;
  return database.db().GetIntProperty(family, name, &value) ? value : 0;
}

// Asked of the folder: RocksDB's own list stops the deletion of files, and reads each.
std::uint64_t wal_octets(const Database& database) {
  std::uint64_t sum = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator file(database.directory(), error), end;
       !error && file != end; file.increment(error)) {
    if (file->path().extension() != ".log") continue;
    std::error_code gone;
    const std::uint64_t octets = file->file_size(gone);
    if (!gone) sum += octets;
  }
  return sum;
}

// Below it a group's records are message store only.
raft::Index log_start(const Database& database, raft::GroupId group) {
  std::string octets;
  const auto status = database.db().Get(rocksdb::ReadOptions(), database.state(),
                                        state_key(StateTag::log_start, group), &octets);
  const auto start = status.ok() ? decode_log_start(octets) : std::nullopt;
  return start ? start->first : raft::Index(1);
}

// Indexes rise from one call to the next.
std::optional<raft::Entry> entry_at(SnapshotReader& reader, raft::Index index) {
  auto found = reader.next_entries(index.previous(), 1);
  if (found.empty() || found.front().index != index) return std::nullopt;
  return std::move(found.front());
}

// Of a group's live entries, by some of them below `end`.
struct Weight {
  double wanted = 0;  // octets
  double lost = 0;    // that nobody will ask for
};

Weight weigh(RecordTrimmer& trimmer, SnapshotReader& reader, raft::Index end) {
  Weight sum;
  double entries = 0;
  for (raft::Index index : trimmer.sample(samples, end)) {
    const auto entry = entry_at(reader, index);
    if (!entry) continue;
    const std::size_t octets = entry->bytes().size();
    const std::size_t wanted = trimmer.weigh(index, entry->bytes());
    sum.wanted += static_cast<double>(wanted);
    sum.lost += static_cast<double>(octets - wanted);
    ++entries;
  }
  if (entries == 0) return {};
  const double all = static_cast<double>(trimmer.size()) / entries;
  return {sum.wanted * all, sum.lost * all};
}

std::vector<raft::GroupId> groups_of(Database& database) {
  return GroupLog::stored_groups(database).value_or(std::vector<raft::GroupId>());
}

}  // namespace

SpaceKeeper::SpaceKeeper(Database& database, MakeTrimmer make_trimmer,
                         const SpacePlanConfig& config, std::chrono::milliseconds interval)
    : database_(database),
      filter_(*RecordFilter::of(database)),
      make_trimmer_(std::move(make_trimmer)),
      config_(config),
      interval_(interval),
      swept_at_(Clock::now() - long_patience),
      thread_([this] { run(); }) {}

SpaceKeeper::~SpaceKeeper() {
  {
    std::lock_guard lock(mutex_);
    stop_ = true;
  }
  wake_.notify_all();
  thread_.join();
}

void SpaceKeeper::run() {
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, interval_, [this] { return stop_.load(); })) {
    lock.unlock();
    look();
    lock.lock();
  }
}

void SpaceKeeper::look() {
  const bool quiet = is_quiet();
  const auto unswept = Clock::now() - swept_at_;
  SpaceUse found = use();
  if (is_sweep_due(config_, found, unswept >= patience) ||
      ((quiet || unswept >= long_patience) && may_sweep_pay(config_, found))) {
    sweep();
    found = use();
  }
  // Not counted as somebody's, at the next look.
  deleted_ = filter_.deleted();
  written_ += new_files();
  sweep_state();
  if (found.octets() < config_.least_octets) return;
  survey(quiet);
  found.trimmable = std::min(trimmable_, found.live());
  const std::uint64_t allowed = written_ / 5 * 4;
  const std::uint64_t credit = allowed - std::min(allowed, copied_);
  if (const auto files = files_to_copy(config_, found, quiet, credit)) copy(found, *files);
}

SpaceUse SpaceKeeper::use() const {
  rocksdb::ColumnFamilyMetaData log;
  database_.db().GetColumnFamilyMetaData(database_.log(), &log);
  SpaceUse use;
  std::ranges::sort(log.blob_files, {}, &rocksdb::BlobMetaData::blob_file_number);
  for (const rocksdb::BlobMetaData& file : log.blob_files) {
    use.files.push_back({file.blob_file_size, file.garbage_blob_bytes});
    use.entries += file.total_blob_count - file.garbage_blob_count;
  }
  use.key_octets = log.size;
  use.deleted = filter_.deleted();
  if (use.deleted > 0) use.wal_octets = wal_octets(database_);
  std::error_code error;
  const auto space = std::filesystem::space(database_.directory(), error);
  use.free = error ? 0 : space.available;
  return use;
}

// Octets in files that came since the last call.
std::uint64_t SpaceKeeper::new_files() {
  rocksdb::ColumnFamilyMetaData log;
  database_.db().GetColumnFamilyMetaData(database_.log(), &log);
  std::uint64_t octets = 0;
  std::uint64_t newest = newest_file_;
  for (const rocksdb::BlobMetaData& file : log.blob_files) {
    if (file.blob_file_number > newest_file_) octets += file.blob_file_size;
    newest = std::max(newest, file.blob_file_number);
  }
  newest_file_ = newest;
  return octets;
}

// Nobody publishes or consumes, and no deletions come that would spare the copying.
bool SpaceKeeper::is_quiet() {
  const std::uint64_t came = new_files();
  written_ += came;
  const std::uint64_t writes = database_.db().GetLatestSequenceNumber();
  const std::uint64_t memtable =
      property(database_, database_.log(), rocksdb::DB::Properties::kCurSizeActiveMemTable);
  const std::uint64_t deleted = filter_.deleted();
  const bool busy = came > 0 || writes > std::exchange(writes_, writes) + quiet_writes ||
                    memtable > std::exchange(memtable_, memtable) + quiet_octets ||
                    deleted != std::exchange(deleted_, deleted);
  if (busy) busy_at_ = Clock::now();
  return Clock::now() - busy_at_ >= quiet_time;
}

// Deletions meet their keys: blobs stay where they are.
void SpaceKeeper::sweep() {
  const auto deleted = filter_.take_deleted();
  // The small families too: else they would pin the write-ahead log.
  database_.db().Flush({}, {database_.log(), database_.state(), database_.identity()});
  rocksdb::CompactRangeOptions options;
  options.canceled = &stop_;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kSkip;
  for (const auto& [group, entries] : deleted) {
    if (stop_) return;
    const std::string first = log_key(group, entries.first, 0);
    const std::string last = log_key(group, entries.last.next(), 0);
    const rocksdb::Slice begin = first, end = last;
    // It fails on a disk without room, and is tried again.
    if (!database_.db().CompactRange(options, database_.log(), &begin, &end).ok())
      filter_.note_deleted(group, entries);
  }
  swept_at_ = Clock::now();
}

// Snapshots that were replaced lie there.
void SpaceKeeper::sweep_state() {
  const std::uint64_t octets =
      property(database_, database_.state(), rocksdb::DB::Properties::kTotalSstFilesSize);
  const std::uint64_t live =
      property(database_, database_.state(), rocksdb::DB::Properties::kEstimateLiveDataSize);
  if (octets < 2 * live + config_.least_octets || stop_) return;
  rocksdb::CompactRangeOptions options;
  options.canceled = &stop_;
  database_.db().CompactRange(options, database_.state(), nullptr, nullptr);
}

std::uint64_t SpaceKeeper::snapshots() const {
  std::uint64_t sum = 0;
  for (raft::GroupId group : groups_of(database_)) {
    std::string octets;
    const auto status = database_.db().Get(rocksdb::ReadOptions(), database_.state(),
                                           state_key(StateTag::snapshot, group), &octets);
    if (const auto record = status.ok() ? decode_snapshot(octets) : std::nullopt)
      sum += record->number;
  }
  return sum;
}

// How much of what is named nobody will ask for, by some entries of each group.
void SpaceKeeper::survey(bool free) {
  const auto began = Clock::now();
  const auto pause = survey_took_ * (free ? free_survey_share : survey_share);
  if (began - surveyed_at_ < pause) return;
  const std::uint64_t now = snapshots();
  if (now == std::exchange(surveyed_, now)) return;
  Weight sum;
  for (raft::GroupId group : groups_of(database_)) {
    auto reader = SnapshotReader::open(database_, group);
    auto trimmer = reader && !stop_ ? make_trimmer_(group, *reader) : nullptr;
    if (!trimmer) continue;
    const Weight found = weigh(*trimmer, *reader, log_start(database_, group));
    sum = {sum.wanted + found.wanted, sum.lost + found.lost};
  }
  trimmable_ = static_cast<std::uint64_t>(sum.lost);
  wanted_ = static_cast<std::uint64_t>(sum.wanted);
  surveyed_at_ = Clock::now();
  survey_took_ = surveyed_at_ - began;
}

// What lives in the oldest files goes to new ones, and is trimmed on the way; what is sparse
// elsewhere too.
void SpaceKeeper::copy(const SpaceUse& use, std::size_t files) {
  filter_.prepare();
  std::map<raft::GroupId, Trimming> trimmings;
  double wanted = 0;
  for (raft::GroupId group : groups_of(database_)) {
    auto reader = SnapshotReader::open(database_, group);
    std::shared_ptr<RecordTrimmer> trimmer = reader ? make_trimmer_(group, *reader) : nullptr;
    if (!trimmer) continue;
    const raft::Index end = std::min(log_start(database_, group), reader->meta().index.next());
    wanted += weigh(*trimmer, *reader, end).wanted;
    trimmings[group] = {std::move(trimmer), end};
  }
  // All keys go to the last level first: each step of a compaction would copy anew.
  rocksdb::CompactRangeOptions options;
  options.canceled = &stop_;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kSkip;
  database_.db().CompactRange(options, database_.log(), nullptr, nullptr);
  if (stop_) return;
  filter_.start(std::move(trimmings));
  wanted_ = static_cast<std::uint64_t>(wanted);
  const bool done = copy_files(std::min(files, use.files.size()));
  filter_.stop();
  copied_ += new_files();
  if (!done) return;
  trimmable_ = 0;
  surveyed_ = 0;  // what was found meanwhile is out of date
}

// Beside this thread, which surveys meanwhile: messages that are settled while gigabytes are copied
// would be copied for nothing, and their space would wait for it.
bool SpaceKeeper::copy_files(std::size_t files) {
  rocksdb::CompactRangeOptions options;
  rocksdb::ColumnFamilyMetaData log;
  database_.db().GetColumnFamilyMetaData(database_.log(), &log);
  const auto all = static_cast<double>(std::max<std::size_t>(log.blob_files.size(), 1));
  std::atomic<bool> canceled = false;
  options.canceled = &canceled;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
  options.blob_garbage_collection_age_cutoff =
      std::min(1.0, (static_cast<double>(files) + 0.5) / all);
  bool ended = false;
  std::thread copying([&] {
    database_.db().CompactRange(options, database_.log(), nullptr, nullptr);
    std::lock_guard lock(mutex_);
    ended = true;
    wake_.notify_all();
  });
  const std::uint64_t wanted = wanted_;
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, interval_, [&] { return stop_ || ended; }) && !canceled) {
    lock.unlock();
    survey(/*free=*/true);
    canceled = is_copy_outdated(wanted, wanted_);
    lock.lock();
  }
  if (stop_) canceled = true;
  lock.unlock();
  copying.join();
  if (!canceled) return true;
  // RocksDB leaves what such a compaction had written until it looks for files of nobody's: it does
  // when it may delete again.
  database_.db().DisableFileDeletions();
#if ROCKSDB_MAJOR >= 9  // never by force there
  database_.db().EnableFileDeletions();
#else
  database_.db().EnableFileDeletions(/*force=*/false);
#endif
  return false;
}

}  // namespace warren::storage
