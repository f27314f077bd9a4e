#include "broker/ctl/backup/take_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "broker/base/utf8.h"
#include "broker/ctl/backup/group_copier.h"
#include "broker/ctl/backup/transfer_pause.h"
#include "broker/ctl/progress.h"
#include "broker/queue/settings.h"

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;
using What = queue::BackupRead::What;

constexpr int max_pauses = 10;
constexpr std::uint64_t small_rest_bytes = 16u << 20;  // worth no pass of its own
constexpr std::int64_t deleted_queue_expires_ms = 60'000;

class BackupRun {
 public:
  BackupRun(const Options& options, Folder& folder)
      : options_(options), folder_(folder), throttle_(options) {}

  Checked<Taken> run() {
    Checked<> done = find_groups();
    if (done) done = copy_ahead();
    if (done) done = copy_queues();
    if (done) done = save_definitions();
    if (done) done = save_indexes("queues");
    if (done) done = list_and_copy(What::streams);
    if (done) done = save_indexes("streams");
    if (done) done = find_groups();  // checks that this is still the same cluster
    if (!done) return std::unexpected(done.error());
    manifest_["messages"] = taken_.messages;
    manifest_["indexes"] = std::move(indexes_);
    manifest_["deleted_queues"] = std::move(deleted_queues_);
    const auto name = folder_.commit(std::move(manifest_));
    if (!name) return std::unexpected(name.error());
    taken_.name = *name;
    for (const auto& [group_name, group] : groups_)
      taken_.copied_bytes += group.copied_bytes();
    return taken_;
  }

 private:
  Checked<> find_groups() {
    const auto cluster = describe_cluster(options_);
    if (!cluster) return std::unexpected(cluster.error());
    const std::string id = display_text(*cluster, "cluster_id");
    if (taken_.cluster_id.empty()) taken_.cluster_id = id;
    if (taken_.cluster_id != id) return failure("the cluster's id has changed during the backup");
    manifest_["cluster_id"] = id;
    manifest_["cluster_name"] = at(*cluster, "cluster_name");
    for (const json::value& group : items_at(*cluster, "groups")) {
      const std::string name = escape(display_text(group));
      groups_.try_emplace(name, options_, throttle_, name,
                          ContentStore(folder_.data(), fmt::format("{}-{}-", escape(id), name)));
    }
    return {};
  }

  // Copies without a pause for as long as each pass halves what is left.
  Checked<> copy_ahead() {
    What what = What::all;
    for (std::uint64_t before = UINT64_MAX;; what = What::queues) {
      std::uint64_t total = 0;
      std::map<std::string, std::uint64_t> missing;
      for (auto& [name, group] : groups_) {
        const auto bytes = group.list(what);
        if (!bytes) return std::unexpected(bytes.error());
        total += missing[name] = *bytes;
      }
      if (total < small_rest_bytes || total > before / 2) return {};
      before = total;
      for (auto& [name, group] : groups_) {
        if (missing[name] == 0) continue;
        say(options_, fmt::format("Copying {} from group {}; {} left in all groups",
                                  in_mib(missing[name]), name, in_mib(total)));
        total -= missing[name];
        if (auto done = group.copy(); !done) return done;
      }
    }
  }

  Checked<> list_and_copy(What what) {
    for (auto& [name, group] : groups_) {
      if (const auto bytes = group.list(what); !bytes) return std::unexpected(bytes.error());
      if (auto done = group.copy(); !done) return done;
    }
    return {};
  }

  Checked<> copy_queues() {
    for (int attempt = 0; attempt < max_pauses; ++attempt) {
      say(options_, "Pausing dead-lettering and shovels to copy the rest");
      const Clock::time_point began = Clock::now();
      throttle_.suspend(true);
      const Checked<bool> is_complete = copy_during_pause();
      throttle_.suspend(false);
      taken_.paused_ms += (Clock::now() - began) / std::chrono::milliseconds(1);
      if (!is_complete) return std::unexpected(is_complete.error());
      if (*is_complete) return {};
    }
    return failure("leaders keep changing: run the backup again when the cluster is stable",
                   exit_unavailable);
  }

  // Returns false if a message may have left its group meanwhile: the pause has expired, or a group
  // has a new leader, which may not have known of it.
  Checked<bool> copy_during_pause() {
    TransferPause pause(options_);
    Checked<> done = pause.begin();
    std::map<std::string, Term> terms;
    while (done && terms.size() < groups_.size()) {
      for (auto& [name, group] : groups_) {
        if (done) done = group.sync();
        terms[name] = group.term();
      }
      if (done) done = find_groups();
    }
    if (done) done = read_definitions();
    if (done) done = list_and_copy(What::queues);
    if (!done) return std::unexpected(done.error());
    for (const auto& [name, group] : groups_)
      if (group.term() != terms[name]) return false;
    return pause.has_lasted();
  }

  Checked<> read_definitions() {
    auto reply = call_node(options_, {"GET", "/api/definitions?queue_ids=true", ""});
    if (!reply) return std::unexpected(reply.error());
    if (!reply->body.is_object()) return failure("the cluster's definitions cannot be parsed");
    definitions_ = std::move(reply->bytes);
    defined_.clear();
    for (const char* kind : {"queues", "exchanges", "vhosts"})
      for (const json::value& row : items_at(reply->body, kind))
        if (const auto id = json_util::count_at(row, "queue_id")) defined_.insert(*id);
    return {};
  }

  Checked<> save_definitions() {
    auto file = folder_.write("definitions.json", definitions_);
    if (!file) return std::unexpected(file.error());
    manifest_["definitions"] = *std::move(file);
    return {};
  }

  // Dead letters outlive their queue. A restore declares it again for a short time, to send them.
  void define_deleted_queue(const queue::IndexRecord& record, std::uint64_t group) {
    ByteReader in(record.text);
    const auto route = queue::DeadLettering::decode(in);
    if (!route || route->queue.empty() || !defined_.insert(record.queue.value).second) return;
    json::object arguments{{"x-queue-type", "classic"},
                           {"x-expires", deleted_queue_expires_ms},
                           {"x-dead-letter-exchange", as_utf8(route->exchange)}};
    if (route->key) arguments["x-dead-letter-routing-key"] = as_utf8(*route->key);
    deleted_queues_.push_back(json::object{{"vhost", as_utf8(route->vhost)},
                                           {"name", as_utf8(route->queue)},
                                           {"arguments", std::move(arguments)},
                                           {"queue_id", record.queue.value},
                                           {"group", group}});
  }

  Checked<> save_indexes(std::string_view kind) {
    for (auto& [name, group] : groups_)
      if (auto done = save_index(group, fmt::format("{}-{}.index", name, kind)); !done) return done;
    return {};
  }

  // Omits the queues that the definitions lack, and the messages that were deleted before they
  // could be copied.
  Checked<> save_index(GroupCopier& group, const std::string& file_name) {
    const std::uint64_t number = std::strtoull(file_name.c_str(), nullptr, 10);
    std::set<std::uint32_t> files;
    const auto is_stored = [&](MessageId id) {
      const ContentStore::Location* location = group.store().find(id);
      if (location != nullptr) files.insert(location->file);
      return location != nullptr;
    };
    ByteWriter out;
    ByteReader in(group.index());
    while (const auto record = queue::IndexRecord::decode(in)) {
      if (record->kind == queue::IndexRecord::Kind::dead_letter_route) {
        define_deleted_queue(*record, number);
        continue;
      }
      if (!defined_.contains(record->queue.value) ||
          !std::ranges::all_of(record->parts, is_stored, &queue::BodyPart::at) ||
          (record->is_message() && !is_stored(record->id)))
        continue;
      taken_.messages += record->is_message() ? 1 : 0;
      record->encode(out);
    }
    if (out.size() == 0) return {};
    auto file = folder_.write(file_name, out.str());
    if (!file) return std::unexpected(file.error());
    (*file)["group"] = number;
    json::array& data = (*file)["data"].emplace_array();
    for (const std::uint32_t used : files)
      data.emplace_back(group.store().file_name(used));
    indexes_.push_back(*std::move(file));
    return {};
  }

  const Options& options_;
  Folder& folder_;
  Throttle throttle_;
  std::map<std::string, GroupCopier> groups_;
  std::string definitions_;
  std::set<std::uint64_t> defined_;  // queue ids
  json::object manifest_;
  json::array indexes_, deleted_queues_;
  Taken taken_;
};

}  // namespace

Checked<Taken> take_backup(const Options& options, Folder& folder) {
  return BackupRun(options, folder).run();
}

}  // namespace warren::ctl::backup
