#include "broker/ctl/backup/restore/restore_backup.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstdio>
#include <mutex>

#include "broker/base/printable.h"
#include "broker/ctl/backup/restore/length_check.h"
#include "broker/ctl/backup/restore/record_sender.h"
#include "broker/ctl/backup/restore/system_bindings.h"
#include "broker/ctl/progress.h"
#include "broker/queue/filling.h"

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;

constexpr std::size_t rows_per_import = 5000;
// A group has one request in flight, to keep its order. That alone would leave the disks idle.
constexpr std::size_t parallel_groups = 3;

// Streams are filled before they are bound, because a new message would take one of their offsets.
// Histories are filled afterwards, because a new binding would replay them.
enum class Stage : std::uint8_t { streams, histories, queues };

Stage stage_of(const queue::IndexRecord& record, const Destination& to) {
  if (record.kind != queue::IndexRecord::Kind::in_stream) return Stage::queues;
  return to.is_hidden ? Stage::histories : Stage::streams;
}

// Dead letters and prepared messages do not count towards a limit that drops messages.
void add_to_load(QueueLoads& loads, const Destination& to, const queue::IndexRecord& record) {
  if (to.is_hidden || record.kind > queue::IndexRecord::Kind::delayed) return;
  QueueLoad& load = loads[{to.vhost, to.name}];
  ++load.messages;
  load.bytes += record.size;
  for (const queue::BodyPart& part : record.parts)
    load.bytes += part.size;
}

class RestoreRun {
 public:
  RestoreRun(const Options& options, const Folder& folder, const std::string& name,
             const Selection& selection)
      : options_(options), folder_(folder), name_(name), selection_(selection) {}

  Checked<Restored> run() {
    Checked<> done = make_plan();
    if (done) done = verify_files();
    if (done) done = is_partial() ? check_destinations() : check_cluster_is_new();
    if (!done) return std::unexpected(done.error());
    if (done = write(); !done)
      return failure(
          fmt::format("{}. The restore is incomplete: {} and run it again", done.error().text,
                      is_partial() ? "remove what it has added" : "start a new cluster"),
          done.error().code);
    const std::uint64_t skipped = progress_.skipped;
    const std::uint64_t restored = progress_.messages - skipped - dropped_;
    if (skipped > 0)
      omissions_.push_back(fmt::format(
          "{} were not, because their queues were deleted or expired during the restore", skipped));
    if (!omissions_.empty())
      return failure(fmt::format("{} messages were restored, but {}", restored,
                                 fmt::join(omissions_, "; and ")));
    return Restored{restored, plan_.shovels};
  }

 private:
  bool is_partial() const { return selection_.vhost.has_value(); }

  Checked<> make_plan() {
    auto manifest = folder_.manifest(name_);
    if (!manifest) return std::unexpected(manifest.error());
    cluster_id_ = json_util::text_at(*manifest, "cluster_id");
    const auto text = folder_.read(name_, (*manifest)["definitions"]);
    if (!text) return std::unexpected(text.error());
    boost::system::error_code error;
    json::value saved = json::parse(*text, error, {}, {.max_depth = 64});
    if (!saved.is_object()) return failure("the backup's definitions cannot be parsed");
    saved.get_object()["deleted_queues"] = items_at(*manifest, "deleted_queues");
    if (const auto cluster = describe_cluster(options_); !cluster)
      return std::unexpected(cluster.error());
    const auto present = call_node(options_, {"GET", "/api/definitions?queue_ids=true", ""});
    if (!present) return std::unexpected(present.error());
    auto plan = plan_restore(saved, present->body, selection_);
    if (!plan) return std::unexpected(plan.error());
    plan_ = *std::move(plan);
    for (const json::value& index : items_at(*manifest, "indexes"))
      if (plan_.groups.contains(integer_at(index, "group"))) indexes_.push_back(index);
    return {};
  }

  Checked<> verify_files() const {
    say(options_, "Checking the files");
    std::set<std::string> checked;
    for (const json::value& index : indexes_)
      if (const auto problems = folder_.verify(name_, index, checked); !problems.empty())
        return failure(problems.front());
    return {};
  }

  Checked<> check_cluster_is_new() const {
    const auto cluster = describe_cluster(options_);
    if (!cluster) return std::unexpected(cluster.error());
    const bool is_source = display_text(*cluster, "cluster_id") == cluster_id_;
    if (!is_source && integer_at(*cluster, "queues") == 0) return {};
    return failure(fmt::format(
        "a full restore needs a new cluster, but {}. Use --vhost or --queue to restore into a "
        "cluster that is in use",
        is_source ? "the backup was taken from this one" : "this one has queues"));
  }

  Checked<> check_destinations() {
    for (auto& [id, to] : plan_.destinations) {
      if (!to.exists) continue;
      const auto queue = call_node(options_, {"GET", path_of("queues", {to.vhost, to.name}), ""});
      if (!queue) return std::unexpected(queue.error());
      const auto messages = json_util::count_at(queue->body, "messages");
      if (!messages)
        return failure(fmt::format("queue '{}' did not report its length", to.name),
                       exit_unavailable);
      to.has_messages = *messages > 0;
      if (to.has_messages && dropping_limit(queue->body))
        return failure(
            fmt::format("queue '{}' in virtual host '{}' holds {} messages, which its length limit "
                        "could drop to make room. Restore under another name",
                        to.name, to.vhost, *messages));
      if (to.has_messages && !options_.has("--append"))
        return failure(
            fmt::format("queue '{}' in virtual host '{}' holds {} messages. Use --append "
                        "to add to them, or restore under another name",
                        to.name, to.vhost, *messages));
    }
    return {};
  }

  // Users come last, because they can replace the password that this command uses.
  Checked<> write() {
    say(options_, "Restoring the definitions");
    Checked<> done = import_rows("vhosts");
    if (done) done = set_filling("PUT");
    for (const char* kind : {"global_parameters", "policies", "exchanges", "queues", "parameters"})
      if (done) done = import_rows(kind);
    if (done) say(options_, "Restoring the messages");
    if (done) done = send_stage(Stage::streams);
    if (done) done = prepare_system_bindings();
    if (done) done = import_rows("bindings");
    if (done) done = send_stage(Stage::histories);
    if (done) done = send_stage(Stage::queues);
    if (done) done = set_filling("DELETE");
    if (done) done = count_dropped();
    json::object accounts;
    for (const char* kind : {"users", "permissions", "topic_permissions"})
      accounts[kind] = items_at(plan_.definitions, kind);
    return done ? import_file(std::move(accounts)) : done;
  }

  // A partial restore does not enable the event exchange, because that affects the whole cluster.
  Checked<> prepare_system_bindings() {
    json::value* rows = plan_.definitions.if_contains("bindings");
    if (rows == nullptr) return {};
    if (!is_partial())
      if (auto done = enable_event_exchange_for(options_, rows->get_array()); !done) return done;
    const auto removed = remove_unusable_bindings(options_, rows->get_array());
    if (!removed) return std::unexpected(removed.error());
    // Only one vhost has a system exchange, so a copy of that vhost cannot have these bindings.
    for (const std::string& text : *removed)
      if (selection_.to_vhost)
        fmt::print(stderr, "Warning: {}\n", printable(text));
      else
        omissions_.push_back(text);
    return {};
  }

  Checked<> count_dropped() {
    const auto overflows = find_overflows(options_, written_);
    if (!overflows) return std::unexpected(overflows.error());
    for (const Overflow& overflow : *overflows) {
      dropped_ += overflow.missing;
      omissions_.push_back(overflow.text);
    }
    return {};
  }

  // In a new cluster, no queue or message expires until all are restored.
  Checked<> set_filling(const std::string& method) const {
    if (is_partial()) return {};
    constexpr char policy[] = R"({"pattern": ".*", "apply-to": "queues", "priority": 2147483647,)"
                              R"( "definition": {"queue-version": 2}})";
    for (const json::value& vhost : items_at(plan_.definitions, "vhosts")) {
      const std::string path = path_of(
          "operator-policies", {display_text(vhost, "name"), std::string(queue::filling_policy)});
      if (auto reply = call_node(options_, {method, path, method == "PUT" ? policy : ""}); !reply)
        return std::unexpected(reply.error());
    }
    return {};
  }

  Checked<> import_rows(const char* kind) const {
    const json::array& rows = items_at(plan_.definitions, kind);
    for (std::size_t first = 0; first < rows.size(); first += rows_per_import) {
      json::object file;
      file[kind] = json::array(rows.begin() + first,
                               rows.begin() + std::min(rows.size(), first + rows_per_import));
      if (auto done = import_file(std::move(file)); !done) return done;
    }
    return {};
  }

  Checked<> import_file(json::object file) const {
    file["product_name"] = "Warren";
    const auto reply = call_node(options_, {"POST", "/api/definitions", json::serialize(file)});
    if (!reply) return std::unexpected(reply.error());
    for (const std::string& warning : reply->warnings)
      fmt::print(stderr, "Warning: {}\n", printable(warning));
    return {};
  }

  // In one stage, the records of a queue id are all in one index.
  Checked<> send_stage(Stage stage) {
    std::atomic<std::size_t> next = 0;
    const auto send_indexes = [&]() -> Checked<> {
      Checked<> done;
      for (std::size_t at = next++; done && at < indexes_.size(); at = next++)
        done = send_index(indexes_[at], stage);
      // Only the first error is reported, because later ones may be its consequences.
      return done || has_failed_.exchange(true) ? Checked<>() : done;
    };
    std::array<std::future<Checked<>>, parallel_groups> threads;
    for (auto& thread : threads)
      thread = std::async(std::launch::async, send_indexes);
    for (auto& thread : threads)
      if (auto done = thread.get(); !done) return done;
    return {};
  }

  // Stops early, without an error of its own, if another thread has failed.
  Checked<> send_index(const json::value& index, Stage stage) {
    if (has_failed_) return {};
    RecordSender sender(options_, progress_);
    const auto records = folder_.read(name_, index);
    if (!records) return std::unexpected(records.error());
    ContentStore store(folder_.data(), "");
    for (const json::value& file : items_at(index, "data"))
      if (auto done = store.load(display_text(file)); !done) return done;
    QueueLoads loads;
    for (ByteReader in(*records); !in.at_end() && !has_failed_;) {
      auto record = queue::IndexRecord::decode(in);
      if (!record) return damaged(display_text(index, "file"));
      const auto to = plan_.destinations.find(record->queue.value);
      if (to == plan_.destinations.end() || stage_of(*record, to->second) != stage) continue;
      add_to_load(loads, to->second, *record);
      if (auto done = sender.send(to->second, *std::move(record), store); !done) return done;
    }
    add_written(loads);
    return sender.finish();
  }

  void add_written(const QueueLoads& loads) {
    const std::scoped_lock lock(written_mutex_);
    for (const auto& [queue, load] : loads) {
      written_[queue].messages += load.messages;
      written_[queue].bytes += load.bytes;
    }
  }

  const Options& options_;
  const Folder& folder_;
  const std::string& name_;
  const Selection& selection_;
  std::string cluster_id_;  // of the backup
  RestorePlan plan_;
  json::array indexes_;
  RestoreProgress progress_;
  std::atomic<bool> has_failed_ = false;
  std::mutex written_mutex_;
  QueueLoads written_;
  std::uint64_t dropped_ = 0;           // by length limits
  std::vector<std::string> omissions_;  // what was not restored
};

}  // namespace

Checked<Restored> restore_backup(const Options& options, const Folder& folder,
                                 const std::string& name, const Selection& selection) {
  return RestoreRun(options, folder, name, selection).run();
}

}  // namespace warren::ctl::backup
