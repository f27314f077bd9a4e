#include "broker/node/restore/node_restore.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "broker/base/printable.h"
#include "broker/base/secrets.h"
#include "broker/base/utc_time.h"
#include "broker/bucket/open_bucket.h"
#include "broker/cluster/membership/bootstrap.h"
#include "broker/config/values.h"
#include "broker/node/restore/other_nodes.h"
#include "broker/node/restore/progress_text.h"
#include "broker/node/restore/restore_directory.h"
#include "broker/node/restore/store_writer.h"
#include "broker/node/store_options.h"
#include "broker/runtime/log.h"
#include "broker/runtime/service_manager.h"
#include "broker/runtime/system_clock.h"
#include "storage/compatibility/rocksdb_version.h"
#include "storage/disk/disk_needs.h"
#include "storage/disk/disk_room.h"
#include "storage/identity.h"

namespace warren {

namespace {

constexpr Milliseconds restore_progress_period{2000}, silent_node_period{500};

// The address of a node of the running cluster that has this node as a member, if there is one.
using OwnCluster = std::optional<std::string>;

std::string moment_text(std::uint64_t ms) {
  return utc_time_text(static_cast<std::int64_t>(ms));
}

// A future time would select the newest moment. It is usually a local time that was typed with Z.
Result<void> check_not_in_future(std::optional<std::uint64_t> until_ms,
                                 const RestoreDirectory& directory) {
  constexpr std::uint64_t clock_tolerance_ms = 5000;
  const std::uint64_t now_ms = runtime::wall_ms_now();
  if (until_ms.value_or(0) <= now_ms + clock_tolerance_ms) return directory.check_not_refused();
  directory.refuse();
  return fail(
      ReplyCode::precondition_failed,
      fmt::format("--until {} is in the future: it is now {} (UTC). Write a local time with "
                  "its offset, such as +02:00 instead of Z, or omit --until for the newest moment",
                  moment_text(until_ms.value_or(0)), moment_text(now_ms)));
}

Error store_error(const storage::OpenError& error) {
  return {ReplyCode::internal_error, storage::text_of(error)};
}

storage::DiskNeeds needs_of_disk(const std::filesystem::path& directory) {
  std::error_code error;
  const auto space = std::filesystem::space(directory, error);
  return storage::disk_needs(error ? UINT64_MAX : space.capacity);
}

// Fills the restore's directory. Its store is closed when it is destroyed.
class StoreRestore {
 public:
  StoreRestore(const config::Settings& settings, const RestoreOrder& order,
               RestoreDirectory& directory)
      : settings_(settings),
        order_(order),
        directory_(directory),
        needs_(needs_of_disk(directory.path())),
        room_({.directory = directory.path(),
               .on_wait = [this](Milliseconds) { order_.on_full_disk(lack_of_space()); },
               .free_bytes = order.free_bytes}) {}

  // The other nodes are asked again at the end, because a restore may take hours.
  Result<OwnCluster> run(const RestoreSource& source, std::optional<std::uint64_t> until_ms) {
    if (const auto opened = open_store(); !opened) return std::unexpected(opened.error());
    const auto port = RestorePort::open(settings_, *database_, *pool_);
    if (!port) return std::unexpected(port.error());
    if (auto own = (*port)->probe(); !own || *own) return own;
    if (const auto valid = check_not_in_future(until_ms, directory_); !valid)
      return std::unexpected(valid.error());
    if (auto own = await_silent_nodes(**port); !own || *own) return own;
    announce("looking for the moment in the archive");
    const auto moment = source.find_moment(until_ms);
    if (!moment) return std::unexpected(moment.error());
    if (const auto copied = copy(source, *moment); !copied) return std::unexpected(copied.error());
    return (*port)->probe();
  }

  void announce_end() const {
    announce(fmt::format(
        "restored {}: {} in {}. Shovels and federation links are paused until 'warrenctl "
        "resume_links'",
        subject_, restored_size_text(static_cast<double>(read_.bytes)),
        restore_time_text(std::chrono::duration<double>(runtime::boot_now() - began_).count())));
    for (const GroupId group : failed_groups_)
      announce(
          fmt::format(
              "group {} had failed at that moment. Unless this version corrects the bug, it "
              "will crash this node twice. Start the node again after each crash: it then runs "
              "with that group suspended, and 'warrenctl diagnose' says what to do. To avoid "
              "that, empty the data directory, and restore with an --until before the failure",
              group.value),
          runtime::LogLevel::warning);
  }

  void close_store() {
    pool_.reset();
    committer_.reset();
    database_.reset();
  }

 private:
  // A member that has lost its disk would otherwise restore a second cluster while its own is down.
  Result<OwnCluster> await_silent_nodes(RestorePort& port) const {
    for (std::string named; order_.is_standing && !port.silent_node().empty();) {
      if (order_.stopping) return fail(ReplyCode::connection_forced, "stopped before the restore");
      if (named != port.silent_node())
        announce(
            fmt::format("waiting for {}, which may already have the restored cluster. Start "
                        "it, or run warren-server once by hand, with --restore-archive and "
                        "without WARREN_RESTORE_ARCHIVE",
                        named = port.silent_node()));
      std::this_thread::sleep_for(silent_node_period);
      if (auto own = port.probe(); !own || *own) return own;
    }
    return std::nullopt;
  }

  Result<void> open_store() {
    if (room_.free_bytes() < needs_.free_bytes)
      return fail(ReplyCode::resource_error, lack_of_space());
    storage::DatabaseOptions options = store_options();
    options.memtable_bytes = needs_.memtable_bytes;
    options.wal_bytes = needs_.wal_bytes;
    if (options.env == nullptr) options.env = &room_.env();
    options.boot_id = runtime::boot_id();
    options.rocksdb_is_tested = storage::is_tested_rocksdb();
    auto database = storage::Database::open(directory_.path(), options);
    if (!database) return std::unexpected(store_error(database.error()));
    database_ = *std::move(database);
    committer_ = std::make_unique<storage::Committer>(*database_);
    pool_ = std::make_unique<storage::ReadPool>(*database_);
    return {};
  }

  Result<void> copy(const RestoreSource& source, const archive::Moment& moment) {
    subject_ = fmt::format("cluster '{}' to {}", moment.cluster_name, moment_text(moment.time_ms));
    announce(fmt::format("restoring {} from {}", subject_, order_.url));
    for (const archive::Gap& gap : moment.gaps)
      announce(fmt::format("the archive has a gap from {} to {}, which does not affect this moment",
                           moment_text(gap.from_ms), moment_text(gap.to_ms)),
               runtime::LogLevel::warning);
    directory_.on_writing();
    // The version also enables the format in which large entries are written only once.
    if (const auto marked = database_->set_version(moment.level.value); !marked)
      return std::unexpected(store_error(marked.error()));
    archive::NewNode node{settings_.node_name,
                          settings_.cluster_address.text(),
                          DiskId(database_->disk_id()),
                          {},
                          runtime::wall_ms_now};
    while (node.cluster_ids.size() < archive::NewNode::ids_needed)
      node.cluster_ids.push_back(cluster::draw_cluster_id());
    StoreWriter writer(*database_, *committer_, *pool_);
    began_ = runtime::boot_now();
    const auto restored =
        source.restore(moment, node, writer, std::bind_front(&StoreRestore::on_progress, this));
    if (lacks_space_) return fail(ReplyCode::resource_error, lack_of_space());
    if (!restored) return std::unexpected(restored.error());
    writer.finish();
    failed_groups_ = restored->failed_groups;
    return store_identity(*restored, moment.cluster_name);
  }

  // As for a node that has joined, so that it neither bootstraps nor recovers anything.
  Result<void> store_identity(const archive::Restored& restored, const std::string& cluster_name) {
    proto::FoundRequest cluster;
    cluster.set_level(restored.level.value);
    cluster.set_cluster_id(restored.cluster_id);
    cluster.set_cluster_name(cluster_name);
    if (const auto marked = database_->set_version(restored.level.value); !marked)
      return std::unexpected(store_error(marked.error()));
    auto identity = storage::Identity::load(*database_, *committer_);
    if (!identity) return std::unexpected(store_error(identity.error()));
    identity->set_node({restored.cluster_id, restored.member.node, settings_.node_name,
                        cluster.SerializeAsString(), restored.member.assigned});
    return {};
  }

  // Objects may be read for only a part of their content, so their size alone refuses nothing.
  bool on_progress(const archive::ReadProgress& read) {
    const std::uint64_t free = room_.free_bytes();
    if (std::exchange(read_, read).objects == 0 && free < read.total_bytes + needs_.free_bytes)
      announce(fmt::format("the restore may run out of space: it reads {}, and {} are free",
                           restored_size_text(static_cast<double>(read.total_bytes)),
                           restored_size_text(static_cast<double>(free))),
               runtime::LogLevel::warning);
    if (const BootTime now = runtime::boot_now();
        now >= next_progress_ || read.objects == read.total_objects) {
      next_progress_ = now + restore_progress_period;
      announce("restoring: " + restore_progress_text(read, now - began_));
    }
    lacks_space_ = free < needs_.free_bytes;
    return !lacks_space_ && !order_.stopping;
  }

  std::string lack_of_space() const {
    return fmt::format(
        "the disk of {} has too little space for the restore: {} are free, and the store needs {} "
        "besides its data. Enlarge the disk, or choose another data_dir, and restore again",
        settings_.data_dir, restored_size_text(static_cast<double>(room_.free_bytes())),
        restored_size_text(static_cast<double>(needs_.free_bytes)));
  }

  // An operator at a terminal sees the progress even if the log goes only to a file.
  void announce(const std::string& line, runtime::LogLevel level = runtime::LogLevel::info) const {
    runtime::log_line(level, "{}", line);
    runtime::tell_service_manager(runtime::ServiceState::starting, line);
    if (!settings_.log_console && ::isatty(STDERR_FILENO) != 0)
      std::fprintf(stderr, "%s\n", printable_lines(line).c_str());
  }

  const config::Settings& settings_;
  const RestoreOrder& order_;
  RestoreDirectory& directory_;
  const storage::DiskNeeds needs_;
  storage::DiskRoom room_;
  std::unique_ptr<storage::Database> database_;
  std::unique_ptr<storage::Committer> committer_;
  std::unique_ptr<storage::ReadPool> pool_;
  std::string subject_;
  archive::ReadProgress read_;
  std::vector<GroupId> failed_groups_;
  BootTime began_{}, next_progress_{};
  bool lacks_space_ = false;
};

// The cluster may be about to be emptied, and this node must not bootstrap an empty one then.
config::Settings only_joining(config::Settings settings, const std::string& member) {
  for (const auto& [number, node] : std::exchange(settings.nodes, {}))
    settings.seeds.push_back(node.cluster);
  if (const auto seed = config::parse_seed(member)) settings.seeds.push_back(*seed);
  settings.discovery.bootstrap_votes = 0;
  return settings;
}

}  // namespace

// Only a URL that has been accepted is shown, because a refused one may have a secret anywhere.
RestoreSource restore_source(const config::Settings& settings, const std::string& url) {
  const auto bucket = std::make_shared<std::shared_ptr<bucket::Bucket>>();
  return {[bucket, url,
           open = bucket::bucket_opener(settings)](auto until_ms) -> Result<archive::Moment> {
            auto opened = open(url);
            if (!opened) return std::unexpected(opened.error());
            *bucket = *std::move(opened);
            auto moment = archive::find_moment(**bucket, until_ms);
            if (!moment && !moment.error().text.contains(url))
              moment.error().text.insert(0, url + ": ");
            return moment;
          },
          [bucket](auto&... arguments) { return archive::restore(**bucket, arguments...); }};
}

Result<config::Settings> restore_node(const config::Settings& settings, const RestoreOrder& order,
                                      const RestoreSource& source) {
  const std::optional<std::uint64_t> until_ms = parse_utc_time(order.until);
  if (!order.until.empty() && !until_ms)
    return fail(
        ReplyCode::syntax_error,
        fmt::format(
            "--until '{}' is not a time such as 2027-01-05T09:30:00Z or 2027-01-05T11:30:00+02:00",
            order.until));
  const std::string request =
      without_uri_secrets(order.url) + (until_ms ? " until " + moment_text(*until_ms) : "");
  const auto directory = RestoreDirectory::begin(settings.data_dir, request);
  if (!directory) return std::unexpected(directory.error());
  if (*directory == nullptr) {
    runtime::log_info("--restore-archive is ignored, because {} has had it before and has data",
                      settings.data_dir);
    return settings;
  }
  StoreRestore restore(settings, order, **directory);
  const Result<OwnCluster> own = restore.run(source, until_ms);
  restore.close_store();
  if (!own) return std::unexpected(own.error());
  if (const auto ended = *own ? (*directory)->skip() : (*directory)->finish(); !ended)
    return std::unexpected(ended.error());
  if (!*own) {
    restore.announce_end();
    return settings;
  }
  runtime::log_warning(
      "nothing is restored, because this node is a member of the cluster that runs at {}. It joins "
      "that cluster again. To restore instead, stop all its nodes, and empty their data "
      "directories",
      **own);
  return only_joining(settings, **own);
}

}  // namespace warren
