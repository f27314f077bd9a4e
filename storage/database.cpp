#include "storage/database.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/options.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <random>
#include <utility>
#include <vector>

#include "storage/check.h"
#include "storage/compatibility/format_check.h"
#include "storage/compatibility/rocksdb_version.h"
#include "storage/disk/file_listing.h"
#include "storage/disk/log_padding.h"
#include "storage/disk/retrying_file_system.h"
#include "storage/integrity/damage_reports.h"
#include "storage/integrity/loss_check.h"
#include "storage/integrity/state_copy.h"
#include "storage/integrity/sync_mark.h"
#include "storage/integrity/wal_check.h"
#include "storage/keys.h"
#include "storage/linked_blobs/linking_file_system.h"
#include "storage/log_options.h"
#include "storage/store_marker.h"

namespace warren::storage {

namespace {

constexpr char disk_key[] = "disk";
// More than any log replays.
constexpr std::size_t replay_memtable_bytes = 512u << 20;
using Done = std::expected<void, OpenError>;

std::unexpected<OpenError> refuse(OpenErrorKind kind, std::string file, std::string text) {
  return std::unexpected(OpenError{kind, std::move(file), std::move(text)});
}

std::unexpected<OpenError> refuse_damage(std::string file, const std::string& what) {
  return std::unexpected(damage(std::move(file), what));
}

std::uint64_t random_disk_id() {
  std::random_device device;
  std::uint64_t id = 0;
  while (id == 0)
    id = (static_cast<std::uint64_t>(device()) << 32) | device();
  return id;
}

rocksdb::ColumnFamilyOptions family_options(std::size_t memtable_bytes,
                                            const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::ColumnFamilyOptions options;
  options.write_buffer_size = memtable_bytes;
  // The third is there only while a flush is late, and spares all writes a stop.
  options.max_write_buffer_number = 3;
  options.compression = rocksdb::kNoCompression;
  options.level_compaction_dynamic_level_bytes = true;
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = cache;
  table.block_size = 16 << 10;
  // Not RocksDB's default, which rises with its releases: the same store is opened by programs that
  // were built with an older one.
  table.format_version = 5;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

rocksdb::DBOptions database_options(const DatabaseOptions& given, rocksdb::Env& env, bool create) {
  rocksdb::DBOptions options;
  options.create_if_missing = create;
  options.create_missing_column_families = create;
  options.paranoid_checks = true;
  // check_wal has cut what may be cut: from here on anything amiss is refused.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kAbsoluteConsistency;
  options.track_and_verify_wals_in_manifest = true;
  options.max_total_wal_size = given.wal_bytes;
  // A flush passes larger entries to the file system without copying them into its buffer first.
  options.writable_file_max_buffer_size = 64u << 10;
  options.avoid_flush_during_recovery = given.replay_in_memory;
  options.max_open_files = given.open_files;
  options.max_background_jobs = 2;
  options.bytes_per_sync = 1 << 20;
  options.keep_log_file_num = 2;
  options.max_log_file_size = 1 << 20;
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  // RocksDB would list the directory under its mutex every six hours. It still does at the opening
  // and after a failed job, and the SpaceReclaimer asks for it after a cancelled copy.
  options.delete_obsolete_files_period_micros =
      std::chrono::years(100) / std::chrono::microseconds(1);
  options.listeners = {make_damage_listener(), make_file_listener()};
  options.env = &env;
  return options;
}

}  // namespace

std::string text_of(const OpenError& error) {
  return error.file + ": " + error.text;
}

OpenError damage(std::string file, const std::string& what) {
  const bool is_blob = file.contains(".blob") || what.contains(".blob");
  return {
      OpenErrorKind::corrupt, std::move(file),
      what +
          ". Nothing was changed. If the other nodes have a quorum, move the store directory away "
          "and let this node join again with an empty one. Otherwise start the other nodes first, "
          "because without them moving it away loses data. " +
          (is_blob ? "A .blob file never changes, so an intact copy from this node repairs it. "
                     "Restore the .blob.N files of the same number too, if there are any"
                   : "Do not restore older copies of its files: they lack messages that were "
                     "confirmed since")};
}

// The steps of Database::open, in order.
class DatabaseOpener {
 public:
  DatabaseOpener(const std::string& directory, const DatabaseOptions& options)
      : options_(options),
        env_(options.env ? *options.env : *rocksdb::Env::Default()),
        database_(new Database) {
    database_->directory_ = directory;
    database_->may_pad_ = options.rocksdb_is_tested;
    using enum LinkingFileSystem::Writes;
    database_->env_ = rocksdb::NewCompositeEnv(
        std::make_shared<LinkingFileSystem>(database_->read_watch_.watched(env_.GetFileSystem()),
                                            options.rocksdb_is_tested ? parsed : unchanged));
    database_->sync_mark_ = std::make_unique<SyncMark>(directory);
  }

  std::expected<std::unique_ptr<Database>, OpenError> run() {
    for (auto step :
         {&DatabaseOpener::lock, &DatabaseOpener::check_formats, &DatabaseOpener::read_marker,
          &DatabaseOpener::check_log, &DatabaseOpener::read_age, &DatabaseOpener::open_rocksdb,
          &DatabaseOpener::settle_identity, &DatabaseOpener::settle_loss})
      if (Done done = (this->*step)(); !done) return std::unexpected(std::move(done.error()));
    return std::move(database_);
  }

 private:
  const std::string& dir() const { return database_->directory_; }

  MarkOrigin origin() const { return {options_.boot_id, current_manifest(env_, dir())}; }

  // Before all: another process's live log would look torn.
  Done lock() {
    if (auto status = env_.CreateDirIfMissing(dir()); !status.ok())
      return refuse(OpenErrorKind::io, dir(), status.ToString());
    const std::string path = dir() + "/warren-lock";
    if (auto status = env_.LockFile(path, &database_->lock_); !status.ok()) {
      database_->lock_ = nullptr;
      return refuse(OpenErrorKind::io, path,
                    "another process uses the store: " + status.ToString() +
                        ". Stop that process, or give each node its own data directory. In "
                        "containers, mount a separate volume or folder into each");
    }
    return {};
  }

  bool has_linked_blobs() const {
    std::vector<std::string> names;
    env_.GetChildren(dir(), &names).PermitUncheckedError();  // check_log reports it
    return std::ranges::any_of(names, [](const auto& name) { return name.contains(".blob."); });
  }

  template <typename Check>
  Done check_format(Check check, const std::string& problem) const {
    const std::unique_ptr<rocksdb::Env> memory(rocksdb::NewMemEnv(rocksdb::Env::Default()));
    const auto checked = check(database_options(options_, *memory, /*create=*/true));
    if (checked) return {};
    return refuse(OpenErrorKind::foreign, dir(),
                  describe_rocksdb() + ' ' + problem + " (" + checked.error() +
                      "). Nothing was changed. Use Warren's packages or image, or the RocksDB "
                      "that this node ran with before");
  }

  Done check_formats() {
    if (options_.rocksdb_is_tested) return {};
    Done done = check_format(check_wal_format,
                             "writes a write-ahead log that Warren cannot verify after a crash");
    if (!done || !has_linked_blobs()) return done;
    return check_format(check_linked_blob_reads, "cannot read this store's linked blob files");
  }

  Done read_marker() {
    auto found = read_store_marker(env_, dir());
    if (!found) {
      const OpenError& error = found.error();
      return error.kind == OpenErrorKind::corrupt ? refuse_damage(error.file, error.text)
                                                  : std::unexpected(error);
    }
    if (*found) {
      marker_ = **found;
      return {};
    }
    if (has_rocksdb_files(env_, dir()))
      return refuse_damage(dir() + "/warren-store",
                           "the store's marker file is missing, but the directory contains data");
    marker_ = {false, random_disk_id()};
    return write_store_marker(env_, dir(), marker_);
  }

  Done check_log() {
    if (!marker_.ready) return {};  // nothing was promised yet; RocksDB starts over
    if (env_.FileExists(dir() + "/CURRENT").IsNotFound())
      return refuse_damage(dir() + "/CURRENT", "the file is missing");
    mark_ = database_->sync_mark_->find(origin());
    const WalReport report = check_wal(env_, dir(), origin());
    const std::string where = report.text + " at offset " + std::to_string(report.offset);
    switch (report.verdict) {
      case WalVerdict::intact:
        return {};
      case WalVerdict::padded:
        return cut_log(report);
      case WalVerdict::unreadable:
        return refuse(OpenErrorKind::io, report.file, report.text);
      case WalVerdict::corrupt:
        return refuse_damage(report.file, where);
      case WalVerdict::torn:
        break;
    }
    database_->tail_was_torn_ = true;
    // An exact mark will show whether the cut removes anything acknowledged. Without one that
    // doubt is noted first, so that a crash after the cut does not forget it.
    if (is_tear_in_doubt(mark_))
      if (auto noted = write_torn_note(env_, dir(), report.file + ": " + where); !noted)
        return noted;
    return cut_log(report);
  }

  Done cut_log(const WalReport& report) {
    if (std::string error = cut_torn_tail(env_, report); !error.empty())
      return refuse(OpenErrorKind::io, report.file, error);
    return {};
  }

  // Before RocksDB begins another manifest.
  Done read_age() {
    const auto age = read_program_age(env_, dir());
    if (!age || age->manifest != current_manifest(env_, dir())) return {};
    database_->aged_version_ = age->version;
    database_->age_seconds_ = age->seconds;
    return {};
  }

  Done open_rocksdb() {
    auto cache = rocksdb::NewLRUCache(options_.block_cache_bytes);
    database_->block_cache_ = cache;
    // Small families are flushed when the log's size demands it.
    std::vector<rocksdb::ColumnFamilyDescriptor> families{
        {rocksdb::kDefaultColumnFamilyName, family_options(1 << 20, cache)},
        {"log", log_options(family_options(options_.memtable_bytes, cache))},
        {"state", family_options(options_.memtable_bytes / 4, cache)},
        {"identity", family_options(1 << 20, cache)}};
    std::vector<std::string> memtables;
    for (auto& family : families) {
      memtables.push_back(std::to_string(family.options.write_buffer_size));
      if (options_.replay_in_memory) family.options.write_buffer_size = replay_memtable_bytes;
    }
    const rocksdb::DBOptions db_options =
        database_options(options_, *database_->env_, !marker_.ready);
    // A creation that was interrupted may have left anything; nothing was promised from it.
    if (!marker_.ready) rocksdb::DestroyDB(dir(), rocksdb::Options(db_options, {}));
    std::vector<rocksdb::ColumnFamilyHandle*> handles;
    rocksdb::DB* db = nullptr;
    auto status = rocksdb::DB::Open(db_options, dir(), families, &handles, &db);
    if (!status.ok()) {
      const bool io = status.IsIOError() || status.IsNoSpace() || status.IsBusy();
      return io ? refuse(OpenErrorKind::io, dir(), status.ToString())
                : refuse_damage(dir(), status.ToString());
    }
    database_->db_ = StateCopy::attach(std::unique_ptr<rocksdb::DB>(db), handles[2]);
    // File system wrappers do not forward this call. Without it, RocksDB reads the disk's block
    // size from sysfs whenever it opens a file for direct I/O.
    rocksdb::FileSystem::Default()->RegisterDbPaths({dir()}).PermitUncheckedError();
    database_->default_ = handles[0];
    database_->log_ = handles[1];
    database_->state_ = handles[2];
    database_->identity_ = handles[3];
    for (std::size_t i = 0; options_.replay_in_memory && i < handles.size(); ++i)
      if (status = db->SetOptions(handles[i], {{"write_buffer_size", memtables[i]}}); !status.ok())
        return refuse(OpenErrorKind::io, dir(), status.ToString());
    if (const auto loaded = StateCopy::of(*database_).load(); !loaded)
      return refuse_damage(dir(), loaded.error());
    return {};
  }

  Done settle_identity() {
    database_->disk_id_ = marker_.disk_id;
    database_->version_ = marker_.version;
    database_->enable_formats();
    const std::string expected = Encoder().u64(marker_.disk_id).take();
    if (!marker_.ready) {
      rocksdb::WriteBatch batch;
      batch.Put(database_->identity_, disk_key, expected);
      if (auto done = write_synced(batch); !done) return done;
      marker_.ready = true;
      return write_store_marker(env_, dir(), marker_);
    }
    std::string found;
    auto status =
        database_->db_->Get(rocksdb::ReadOptions(), database_->identity_, disk_key, &found);
    if (status.ok() && found == expected) return {};
    return refuse_damage(
        dir(), status.ok() ? "the disk id in the store differs from the one in its marker file"
                           : "the disk id is missing in the store");
  }

  bool any_abstains() const {
    const std::string from(1, static_cast<char>(StateTag::abstain));
    return !StateCopy::of(*database_).with_prefix(from).empty();
  }

  // The evidence of a loss, the note or the old mark, goes only after the replicas are told.
  Done settle_loss() {
    const bool torn_note = has_torn_note(env_, dir());
    database_->tail_was_torn_ |= torn_note;
    database_->loss_ = find_loss(mark_, database_->db_->GetLatestSequenceNumber(), torn_note);
    const bool lost = database_->loss_ != Loss::none;
    database_->may_lack_replicas_ = lost || any_abstains();
    if (lost)
      if (auto done = make_replicas_abstain(); !done) return done;
    // What a crash of the process left in the log is not known to be synced.
    database_->synced_sequence_ = mark_ && !lost ? mark_->sequence : 0;
    database_->sync_mark_->begin(origin(), database_->synced_sequence_);
    return torn_note ? remove_torn_note(env_, dir()) : Done();
  }

  Done make_replicas_abstain() {
    rocksdb::WriteBatch batch;
    const std::string from(1, static_cast<char>(StateTag::member));
    for (const auto& [key, member] : StateCopy::of(*database_).with_prefix(from)) {
      const raft::GroupId group(Decoder(key).u32());
      batch.Put(database_->state_, state_key(StateTag::abstain, group), "");
    }
    return write_synced(batch);
  }

  Done write_synced(rocksdb::WriteBatch& batch) {
    rocksdb::WriteOptions options;
    options.sync = true;
    if (auto status = database_->db_->Write(options, &batch); !status.ok())
      return refuse(OpenErrorKind::io, dir(), status.ToString());
    return {};
  }

  const DatabaseOptions options_;
  rocksdb::Env& env_;
  std::unique_ptr<Database> database_;
  StoreMarker marker_;
  std::optional<FoundMark> mark_;
};

Database::Database() = default;

void Database::enable_formats() {
  rocksdb::FileSystem& files = *env_->GetFileSystem();
  auto* const retrying = files.CheckedCast<RetryingFileSystem>();
  if (retrying != nullptr && may_pad_ && version_ >= LogPadding::store_version)
    retrying->enable_padding();
  if (version_ >= LinkingFileSystem::store_version)
    files.CheckedCast<LinkingFileSystem>()->enable_links(log_->GetID());
}

void Database::mark_synced() {
  synced_sequence_ = db_->GetLatestSequenceNumber();
  sync_mark_->advance(synced_sequence_);
}

std::expected<std::unique_ptr<Database>, OpenError> Database::open(const std::string& directory,
                                                                   const DatabaseOptions& options) {
  return DatabaseOpener(directory, options).run();
}

std::expected<void, OpenError> Database::set_version(unsigned version) {
  if (version <= version_) return {};
  if (auto written = write_store_marker(*env_, directory_, {true, disk_id_, version}); !written)
    return written;
  version_ = version;
  enable_formats();
  return {};
}

std::uint64_t Database::program_age(unsigned version) const {
  return aged_version_ >= version ? age_seconds_ : 0;
}

std::expected<void, OpenError> Database::keep_program_age(unsigned version, std::uint64_t seconds) {
  return write_program_age(*env_, directory_,
                           {version, seconds, current_manifest(*env_, directory_)});
}

Database::~Database() {
  if (db_) {
    for (auto* family : {default_, log_, state_, identity_})
      db_->DestroyColumnFamilyHandle(family);
    db_.reset();
    rocksdb::FileSystem::Default()->UnregisterDbPaths({directory_}).PermitUncheckedError();
  }
  if (lock_ != nullptr) env_->UnlockFile(lock_);
}

}  // namespace warren::storage
