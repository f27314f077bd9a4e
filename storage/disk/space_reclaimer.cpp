#include "storage/disk/space_reclaimer.h"

#include <rocksdb/db.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "storage/disk/copy_steps.h"
#include "storage/disk/pinned_deletions.h"
#include "storage/disk/record_filter.h"
#include "storage/group_log.h"
#include "storage/index_runs.h"
#include "storage/integrity/damage_reports.h"
#include "storage/integrity/state_copy.h"
#include "storage/keys.h"
#include "storage/log_records.h"
#include "storage/snapshot_store.h"
#include "storage/thread/thread.h"

namespace warren::storage {

namespace {

using std::chrono::seconds;

constexpr seconds sweep_delay{10};        // after this, a small gain justifies a sweep
constexpr seconds long_sweep_delay{300};  // the same for an unknown gain on a busy node
constexpr seconds damage_pause{60};       // pause after a copy could not read its input
constexpr std::size_t samples = 64;       // entries sampled per group
constexpr std::size_t first_samples = 8;
constexpr std::size_t costly_sample_bytes = 32u << 10;
// The most that an idle node writes between two checks, and how long it must stay below that to
// count as idle.
constexpr std::uint64_t quiet_writes = 500;
constexpr std::uint64_t quiet_bytes = 128u << 10;  // the acks of some ten thousand messages
constexpr seconds quiet_time{8};
// Level 0 is compacted at 4 tables, and slows writes down at 60.
constexpr std::size_t crowded_tables = 20, max_merged_tables = 10;

std::uint64_t property(const Database& database, rocksdb::ColumnFamilyHandle* family,
                       const std::string& name) {
  std::uint64_t value = 0;
  return database.db().GetIntProperty(family, name, &value) ? value : 0;
}

// Returns the sequence number of the oldest RocksDB snapshot, or nullopt if there is none.
std::optional<std::uint64_t> oldest_snapshot(const Database& database) {
  const std::uint64_t oldest =
      property(database, database.log(), rocksdb::DB::Properties::kOldestSnapshotSequence);
  return oldest == 0 ? std::nullopt : std::optional(oldest);
}

// Lists the directory, because RocksDB's own listing suspends file deletion and reads each file.
std::uint64_t wal_bytes(const Database& database) {
  std::uint64_t sum = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator file(database.directory(), error), end;
       !error && file != end; file.increment(error)) {
    if (file->path().extension() != ".log") continue;
    std::error_code gone;
    const std::uint64_t bytes = file->file_size(gone);
    if (!gone) sum += bytes;
  }
  return sum;
}

// A group's records below this index serve only as the message store.
raft::Index log_start(const Database& database, raft::GroupId group) {
  std::string bytes;
  const auto status = database.db().Get(rocksdb::ReadOptions(), database.state(),
                                        state_key(StateTag::log_start, group), &bytes);
  const auto start = status.ok() ? decode_log_start(bytes) : std::nullopt;
  return start ? start->first : raft::Index(1);
}

// Returns 0 if the group has no snapshot.
std::uint64_t snapshot_number(const Database& database, raft::GroupId group) {
  std::string bytes;
  const auto status = database.db().Get(rocksdb::ReadOptions(), database.state(),
                                        state_key(StateTag::snapshot, group), &bytes);
  const auto record = status.ok() ? decode_snapshot(bytes) : std::nullopt;
  return record ? record->number : 0;
}

// Reads a group's own entries, never those that are staged for a snapshot.
class SampleReader {
 public:
  SampleReader(const Database& database, raft::GroupId group) : database_(database), group_(group) {
    if (const auto record = StateCopy::of(database).get(state_key(StateTag::installed, group)))
      installed_ = decode_installed(*record).value_or(std::vector<InstalledRange>());
  }

  std::optional<raft::Entry> entry(raft::Index index) const {
    ReadEntry read = read_record(database_, {group_, index, generation_of(installed_, index)});
    if (!read.error.empty()) report_damage(database_, {group_, index, read.error});
    return std::move(read.entry);
  }

 private:
  const Database& database_;
  const raft::GroupId group_;
  std::vector<InstalledRange> installed_;
};

// The size of a group's live entries, estimated from a sample of those below `end`.
struct Weight {
  double wanted = 0;  // bytes that are still needed
  double lost = 0;    // bytes that are no longer needed
  std::size_t costly_samples = 0;
};

Weight weigh_sample(RecordTrimmer& trimmer, const SampleReader& reader,
                    const std::vector<raft::Index>& sample) {
  Weight sum;
  double entries = 0;
  for (raft::Index index : sample) {
    const auto entry = reader.entry(index);
    if (!entry) continue;
    const std::size_t bytes = entry->bytes().size();
    const std::size_t wanted = trimmer.weigh(index, entry->bytes());
    sum.wanted += static_cast<double>(wanted);
    sum.lost += static_cast<double>(bytes - wanted);
    if (bytes >= costly_sample_bytes) ++sum.costly_samples;
    ++entries;
  }
  if (entries == 0) return {};
  const double all = static_cast<double>(trimmer.size()) / entries;
  return {sum.wanted * all, sum.lost * all, sum.costly_samples};
}

// A few samples are enough if they are large and have lost nothing but headers, as in a stream.
Weight weigh_enough(RecordTrimmer& trimmer, const SampleReader& reader,
                    const std::vector<raft::Index>& sample) {
  if (sample.size() > first_samples) {
    std::vector<raft::Index> few(first_samples);
    for (std::size_t i = 0; i < few.size(); ++i)
      few[i] = sample[i * (sample.size() - 1) / (few.size() - 1)];
    const Weight found = weigh_sample(trimmer, reader, few);
    if (found.costly_samples >= first_samples * 3 / 4 && found.lost * 64 <= found.wanted)
      return found;
  }
  return weigh_sample(trimmer, reader, sample);
}

// Entries from `end` on cannot be trimmed, and a log that is kept for a follower may hold most.
Weight weigh(RecordTrimmer& trimmer, const SampleReader& reader, raft::Index end) {
  const std::vector<raft::Index> sample = trimmer.sample(samples, end);
  Weight found = weigh_enough(trimmer, reader, sample);
  if (found.lost == 0) return found;
  const std::size_t all = std::max(trimmer.sample(samples, highest_index).size(), sample.size());
  found.lost *= static_cast<double>(sample.size()) / static_cast<double>(all);
  return found;
}

// Moves the live blobs of these keys out of the oldest files, which are the given share of all.
rocksdb::Status copy_range(Database& database, const KeyRange& keys, double share,
                           std::atomic<bool>& canceled) {
  rocksdb::CompactRangeOptions options;
  options.canceled = &canceled;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
  options.blob_garbage_collection_age_cutoff = std::min(1.0, share);
  const rocksdb::Slice first = keys.first, last = keys.last;
  const bool all = keys == KeyRange();
  return database.db().CompactRange(options, database.log(), all ? nullptr : &first,
                                    all ? nullptr : &last);
}

std::vector<raft::GroupId> groups_of(Database& database) {
  return GroupLog::stored_groups(database).value_or(std::vector<raft::GroupId>());
}

}  // namespace

SpaceReclaimer::SpaceReclaimer(Database& database, MakeTrimmer make_trimmer,
                               const SpacePlanConfig& config, std::chrono::milliseconds interval)
    : database_(database),
      filter_(*RecordFilter::of(database)),
      counts_(file_counts(database)),
      make_trimmer_(std::move(make_trimmer)),
      config_(config),
      interval_(interval),
      listing_(database),
      swept_at_(Clock::now() - long_sweep_delay),
      pinned_(std::make_unique<PinnedDeletions>()),
      initial_bytes_(
          property(database, database.log(), rocksdb::DB::Properties::kLiveBlobFileSize)),
      thread_([this] { run(); }) {}

SpaceReclaimer::~SpaceReclaimer() {
  {
    std::lock_guard lock(mutex_);
    stop_ = true;
  }
  wake_.notify_all();
  thread_.join();
}

void SpaceReclaimer::run() {
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, interval_, [this] { return stop_.load(); })) {
    lock.unlock();
    look();
    lock.lock();
  }
}

void SpaceReclaimer::look() {
  if (!merge_past_damage()) return;  // a sweep would add another table
  const bool quiet = is_quiet();
  listing_.renew_if_outdated();
  sweep_if_due(quiet);
  // The next check must not mistake the sweep's own effects for client activity.
  activity_.deleted = filter_.deleted();
  activity_.flushed_bytes = counts_.flushed_bytes;
  sweep_state();
  SpaceUse found = use();
  if (found.bytes() < config_.min_gain_bytes || Clock::now() < copy_after_) return;
  found.trimmable = std::min(trimmable_, found.live());
  scan(quiet ? idle_survey_pause : busy_survey_pause(found));
  found.trimmable = std::min(trimmable_, found.live());
  if (const auto last_file = last_file_to_copy(found, quiet)) copy(*last_file);
}

// Returns the use as if all blob files were one.
SpaceUse SpaceReclaimer::use() const {
  SpaceUse use = listing_.sum();
  use.deleted = filter_.deleted();
  std::error_code error;
  const auto space = std::filesystem::space(database_.directory(), error);
  use.free = error ? 0 : space.available;
  return use;
}

// Whether the node is idle: no client publishes or consumes, and no deletions arrive that could
// make copying unnecessary.
bool SpaceReclaimer::is_quiet() {
  const Activity now{
      database_.db().GetLatestSequenceNumber(),
      property(database_, database_.log(), rocksdb::DB::Properties::kCurSizeActiveMemTable),
      counts_.flushed_bytes, filter_.deleted()};
  const Activity last = std::exchange(activity_, now);
  if (now.flushed_bytes > last.flushed_bytes || now.writes > last.writes + quiet_writes ||
      now.memtable_bytes > last.memtable_bytes + quiet_bytes || now.deleted != last.deleted)
    busy_at_ = Clock::now();
  return Clock::now() - busy_at_ >= quiet_time;
}

// A damaged table can be neither compacted nor dropped, which would bring back what it deletes.
// Tables then collect in level 0 until RocksDB stops all writes. Merging the newest ones within
// that level reads no older table. Returns false if level 0 is still crowded.
bool SpaceReclaimer::merge_past_damage() {
  if (damage_counts(database_).damaged_files == 0) return true;
  while (!stop_) {
    rocksdb::ColumnFamilyMetaData log;
    database_.db().GetColumnFamilyMetaData(database_.log(), &log);
    const auto& newest_first = log.levels.front().files;
    if (newest_first.size() < crowded_tables) return true;
    std::vector<std::string> names;
    std::uint64_t bytes = 0;
    for (const rocksdb::SstFileMetaData& table : std::span(newest_first).first(max_merged_tables)) {
      // Otherwise each merge would rewrite the output of all earlier ones.
      if (names.size() >= 2 && table.size > bytes) break;
      names.push_back(table.name);
      bytes += table.size;
    }
    rocksdb::CompactionOptions options;
    options.compression = rocksdb::kNoCompression;
    // It fails while RocksDB retries its own compaction, which pauses for a second each time.
    if (!database_.db().CompactFiles(options, database_.log(), names, 0).ok()) break;
  }
  return false;
}

void SpaceReclaimer::sweep_if_due(bool quiet) {
  const auto unswept = Clock::now() - swept_at_;
  sweep_released();
  SpaceUse found = use();
  if (is_sweep_due(config_, found, unswept >= sweep_delay)) return sweep();
  if (!quiet && unswept < long_sweep_delay) return;
  // Measuring the write-ahead log lists the directory, so it is done only if the result decides.
  SpaceUse with_large_wal = found;
  with_large_wal.wal_bytes = config_.min_gain_bytes;
  if (!may_sweep_pay(config_, with_large_wal)) return;
  if (found.bytes() < config_.min_gain_bytes) found.wal_bytes = wal_bytes(database_);
  if (may_sweep_pay(config_, found)) sweep();
}

// Compacts the deleted key ranges, so that tombstones remove their keys. Blobs are not moved.
void SpaceReclaimer::sweep() {
  const auto deleted = filter_.take_deleted();
  const std::uint64_t sequence = database_.db().GetLatestSequenceNumber();
  // Flush the small column families too, or they would pin the write-ahead log.
  database_.db().Flush({}, {database_.log(), database_.state(), database_.identity()});
  pinned_->on_sweep(deleted, sequence, oldest_snapshot(database_));
  // A compaction fails on a full disk. Record the range again so that it is retried.
  for (const auto& [group, entries] : deleted)
    if (!compact(group, entries, /*last_level_too=*/false)) filter_.note_deleted(group, entries);
  swept_at_ = Clock::now();
  listing_.renew_if_outdated();
}

void SpaceReclaimer::sweep_released() {
  const auto released = pinned_->take_released(oldest_snapshot(database_));
  for (const auto& [group, entries] : released)
    if (!compact(group, entries, /*last_level_too=*/true)) pinned_->add({{group, entries}}, 0);
  if (!released.empty()) listing_.renew_if_outdated();
}

bool SpaceReclaimer::compact(raft::GroupId group, const DeletedEntries& entries,
                             bool last_level_too) {
  if (stop_) return false;
  rocksdb::CompactRangeOptions options;
  options.canceled = &stop_;
  options.bottommost_level_compaction = last_level_too
                                            ? rocksdb::BottommostLevelCompaction::kForceOptimized
                                            : rocksdb::BottommostLevelCompaction::kSkip;
  const std::string first = log_key(group, entries.first, 0);
  const std::string last = log_key(group, entries.last.next(), 0);
  const rocksdb::Slice begin = first, end = last;
  return database_.db().CompactRange(options, database_.log(), &begin, &end).ok();
}

// Compacts the column family "state", where replaced snapshots accumulate.
void SpaceReclaimer::sweep_state() {
  if (const std::uint64_t jobs = counts_.state_jobs; std::exchange(state_jobs_, jobs) == jobs)
    return;
  const std::uint64_t bytes =
      property(database_, database_.state(), rocksdb::DB::Properties::kTotalSstFilesSize);
  const std::uint64_t live =
      property(database_, database_.state(), rocksdb::DB::Properties::kEstimateLiveDataSize);
  if (bytes < 2 * live + config_.min_gain_bytes || stop_) return;
  rocksdb::CompactRangeOptions options;
  options.canceled = &stop_;
  database_.db().CompactRange(options, database_.state(), nullptr, nullptr);
}

// Estimates how many bytes of the live entries are no longer needed, by sampling each group that
// has changed. Waits `pause_factor` times as long as the previous scan took.
void SpaceReclaimer::scan(int pause_factor) {
  const auto began = Clock::now();
  if (began - scanned_at_ < scan_took_ * pause_factor) return;
  auto previous = std::exchange(surveys_, {});
  trimmable_ = wanted_ = 0;
  for (raft::GroupId group : groups_of(database_)) {
    Survey survey{snapshot_number(database_, group), log_start(database_, group)};
    const Survey& last = previous[group];
    if (last.snapshot == survey.snapshot && last.log_start == survey.log_start) {
      survey = last;
    } else if (auto reader = SnapshotReader::open(database_, group); reader && !stop_) {
      const auto trimmer = make_trimmer_(group, *reader);
      const Weight found =
          trimmer ? weigh(*trimmer, {database_, group}, survey.log_start) : Weight();
      survey.trimmable = static_cast<std::uint64_t>(found.lost);
      survey.wanted = static_cast<std::uint64_t>(found.wanted);
    }
    trimmable_ += survey.trimmable;
    wanted_ += survey.wanted;
    surveys_[group] = survey;
  }
  scanned_at_ = Clock::now();
  scan_took_ = scanned_at_ - began;
}

// Returns the number of the newest blob file that a copy should empty, if one is worthwhile.
std::optional<std::uint64_t> SpaceReclaimer::last_file_to_copy(const SpaceUse& sum, bool quiet) {
  const PlanFacts facts{counts_.listings, sum.trimmable, sum.free / (sum.bytes() / 64 + 1), quiet};
  if (std::exchange(last_plan_, facts) == facts) return std::nullopt;
  SpaceUse use = sum;
  use.files = listing_.files().files;
  const std::uint64_t allowed = (initial_bytes_ + counts_.flushed_bytes) / 5 * 4;
  const std::uint64_t credit = allowed - std::min(allowed, counts_.copied_bytes.load());
  const auto files = files_to_copy(config_, use, quiet, credit);
  return files ? std::optional(use.files[*files - 1].number) : std::nullopt;
}

// Copies the live data of the oldest files to new files, trimming it on the way. Sparse entries in
// other files are trimmed too.
void SpaceReclaimer::copy(std::uint64_t last_file) {
  filter_.prepare();
  std::map<raft::GroupId, Trimming> trimmings;
  double wanted = 0;
  for (raft::GroupId group : groups_of(database_)) {
    auto reader = SnapshotReader::open(database_, group);
    std::shared_ptr<RecordTrimmer> trimmer = reader ? make_trimmer_(group, *reader) : nullptr;
    if (!trimmer) continue;
    const raft::Index end = std::min(log_start(database_, group), reader->meta().index.next());
    wanted += weigh(*trimmer, {database_, group}, end).wanted;
    trimmings[group] = {std::move(trimmer), end};
  }
  // A small store's keys move to the last level first. Otherwise each level's compaction would copy
  // the blobs again. In a large store, the new files are not among the oldest.
  rocksdb::CompactRangeOptions options;
  options.canceled = &stop_;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kSkip;
  if (listing_.sum().key_bytes <= config_.step_key_bytes)
    database_.db().CompactRange(options, database_.log(), nullptr, nullptr);
  if (stop_) return;
  filter_.start(std::move(trimmings));
  wanted_ = static_cast<std::uint64_t>(wanted);
  const bool done = copy_files(last_file);
  filter_.stop();
  listing_.renew();
  if (!done) return;
  trimmable_ = 0;
  surveys_.clear();  // those made during the copy are out of date
}

// Compacts on a second thread while this one keeps surveying, so that an outdated copy can be
// cancelled. Otherwise messages that are settled while gigabytes are copied would be copied
// needlessly, and their space would be freed only afterwards.
bool SpaceReclaimer::copy_files(std::uint64_t last_file) {
  const bool trims_all = trimmable_ >= config_.min_gain_bytes;
  std::atomic<bool> canceled = false;
  bool ended = false;
  rocksdb::Status status;
  Thread copying = Thread::start([&] {
    status = copy_in_steps(last_file, trims_all, canceled);
    std::lock_guard lock(mutex_);
    ended = true;
    wake_.notify_all();
  });
  if (!copying) {
    last_plan_ = {};  // so that the next check tries again
    return false;
  }
  const std::uint64_t wanted = wanted_;
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, interval_, [&] { return stop_ || ended; }) && !canceled) {
    lock.unlock();
    scan(idle_survey_pause);
    canceled = is_copy_outdated(wanted, wanted_);
    lock.lock();
  }
  if (stop_) canceled = true;
  lock.unlock();
  copying.join();
  // The scrub will find the damaged entry, and the repair will replace it.
  const bool unreadable = status.IsCorruption() || (status.IsIOError() && !status.IsNoSpace());
  if (unreadable) copy_after_ = Clock::now() + damage_pause;
  if (!canceled && !unreadable) return true;
  // RocksDB keeps the output of an aborted compaction until it next scans for obsolete files.
  // Re-enabling file deletions triggers that scan.
  database_.db().DisableFileDeletions();
#if ROCKSDB_MAJOR >= 9  // never by force there
  database_.db().EnableFileDeletions();
#else
  database_.db().EnableFileDeletions(/*force=*/false);
#endif
  return false;
}

// Sweeps between the compactions, so that retention frees space during a long copy.
rocksdb::Status SpaceReclaimer::copy_in_steps(std::uint64_t last_file, bool trims_all,
                                              std::atomic<bool>& canceled) {
  for (CopyProgress progress{0, last_file}; progress.done_through < last_file;) {
    listing_.renew();
    const auto step =
        next_copy_step(config_, listing_.files(), listing_.tables(), progress, trims_all);
    if (!step) break;
    const double share = (static_cast<double>(step->files) + 0.5) /
                         static_cast<double>(listing_.files().files.size());
    for (const KeyRange& keys : step->ranges) {
      if (auto status = copy_range(database_, keys, share, canceled); !status.ok()) return status;
      sweep_if_due(/*quiet=*/false);
    }
    progress.done_through = step->last_file;
  }
  return rocksdb::Status::OK();
}

}  // namespace warren::storage
