#include "broker/ctl/backup/restore/restore_backup.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <cstdio>
#include <set>
#include <thread>

#include "broker/base/printable.h"
#include "broker/ctl/backup/restore/arrival_check.h"
#include "broker/ctl/backup/restore/batch_check.h"
#include "broker/ctl/backup/restore/definition_writer.h"
#include "broker/ctl/backup/restore/limit_suspension.h"
#include "broker/ctl/backup/restore/message_writer.h"
#include "broker/ctl/backup/restore/offset_check.h"
#include "broker/ctl/backup/restore/restore_journal.h"
#include "broker/ctl/backup/restore/saved_settings.h"
#include "broker/ctl/backup/restore/saved_state.h"
#include "broker/ctl/backup/restore/topic_locks.h"
#include "broker/ctl/backup/restore/topic_replacement.h"
#include "broker/ctl/format.h"
#include "broker/ctl/progress.h"
#include "broker/queue/backup/restored_state.h"

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;

constexpr std::chrono::milliseconds pause_between_attempts{250};

void warn_of_restore(const std::string& text) {
  fmt::print(stderr, "Warning: {}\n", printable(text));
}

class RestoreRun {
 public:
  RestoreRun(const Options& options, const Folder& folder, std::string name,
             const Selection& selection, const RestoreJournal& journal)
      : options_(options),
        folder_(folder),
        name_(std::move(name)),
        selection_(selection),
        journal_(journal) {}

  Checked<Restored> run() {
    Checked<> done = make_plan();
    if (done) say(options_, "Checking the files");
    if (done) done = records_->verify();
    if (done) done = read_spans();
    if (done && !is_resumed_) done = is_partial() ? check_destinations() : check_cluster_is_new();
    if (done && !is_resumed_) done = check_batches(*records_, without_batches_);
    if (done) done = warn_of_sessions();
    if (!done) return std::unexpected(done.error());
    if (options_.has("--dry-run")) return end_dry_run();
    if (done = write(); !done) return incomplete(done.error());
    if (done = definitions_.delete_default_users(DefinitionWriter::Whose::caller); !done)
      arrivals_.losses.push_back("warrenctl " + done.error().text +
                                 ". Run 'warrenctl delete_user'");
    for (const std::string& text : plan_.warnings)
      warn_of_restore(text);
    for (const std::string& text : arrivals_.warnings)
      warn_of_restore(text);
    if (arrivals_.expired > 0)
      warn_of_restore(fmt::format("{} messages of the backup have expired, and are not counted",
                                  arrivals_.expired));
    if (!arrivals_.losses.empty())
      return failure(fmt::format("{} messages were restored, but {}", arrivals_.restored,
                                 fmt::join(arrivals_.losses, "; and ")));
    return Restored{name_, arrivals_.restored, arrivals_.expired, plan_.shovels};
  }

 private:
  bool is_partial() const { return selection_.vhost.has_value(); }

  std::size_t visible_queues() const {
    std::set<std::size_t> targets;
    for (const auto& [id, to] : plan_.destinations)
      if (!to.is_hidden) targets.insert(to.target);
    return targets.size();
  }

  Checked<Restored> end_dry_run() {
    if (auto compared = write_settings(); !compared) return std::unexpected(compared.error());
    std::ranges::for_each(plan_.warnings, warn_of_restore);
    if (entry_.replaces_topic && selection_.topic)
      warn_of_restore(
          fmt::format("if topic '{}' exists at the restore, it is replaced, and its records move "
                      "to another topic",
                      *selection_.topic));
    const auto manifest = folder_.manifest(name_);
    if (!manifest) return std::unexpected(manifest.error());
    const auto lacking = omission_texts(selected_omissions(*manifest, plan_, selection_));
    if (!lacking.empty())
      return failure(
          fmt::format("the backup is incomplete, and lacks {}. A restore would write the rest",
                      fmt::join(lacking, "; and ")));
    return Restored{.backup = name_, .queues = visible_queues()};
  }

  // A dry run only reports them.
  Checked<> write_settings() {
    if (entry_.replaces_topic) return {};
    const auto differences = restore_settings(options_, saved_, plan_, selection_);
    if (!differences) return std::unexpected(differences.error());
    plan_.warnings.insert(plan_.warnings.end(), differences->begin(), differences->end());
    return {};
  }

  Checked<> announce(const json::object& manifest) const {
    const auto target = describe_cluster(options_);
    if (!target) return std::unexpected(target.error());
    const std::string id = json_util::text_at(manifest, "cluster_id");
    std::string backup = name_;
    if (id != json_util::text_at(*target, "cluster_id")) {
      backup += fmt::format(" of another cluster, '{}' ({})",
                            json_util::text_at(manifest, "cluster_name"), id);
      if (options_.quiet || is_for_programs(options_.formatter))
        warn_of_restore("restoring backup " + backup);
    }
    const char* action = is_resumed_ ? "Resuming the restore of" : "Restoring";
    if (options_.has("--dry-run")) action = "Dry run of restoring";
    say(options_, fmt::format("{} backup {} ...", action, backup));
    return {};
  }

  Checked<> make_plan() {
    auto manifest = folder_.manifest(name_);
    if (!manifest) return std::unexpected(manifest.error());
    const std::string cluster_id = json_util::text_at(*manifest, "cluster_id");
    const auto& unfinished = journal_.unfinished();
    is_resumed_ = unfinished && unfinished->backup == name_ && unfinished->cluster_id == cluster_id;
    if (auto announced = announce(*manifest); !announced) return announced;
    const auto text = folder_.read(name_, (*manifest)["definitions"]);
    if (!text) return std::unexpected(text.error());
    boost::system::error_code error;
    json::value saved = json::parse(*text, error, {}, {.max_depth = 128});
    if (!saved.is_object()) return failure("the backup's definitions cannot be parsed");
    saved.get_object()["deleted_queues"] = items_at(*manifest, "deleted_queues");
    auto present = call_node(options_, {"GET", "/api/definitions?queue_ids=true", ""});
    if (!present) return std::unexpected(present.error());
    if (is_resumed_) {
      entry_ = *unfinished;
      rewind_to(entry_.start, selection_, present->body);
    } else {
      entry_ = journal_.new_entry();
      entry_.backup = name_;
      entry_.cluster_id = cluster_id;
      entry_.start = starting_point_of(present->body, selection_);
      entry_.replaces_topic = must_replace_topic(saved, present->body);
    }
    if (entry_.replaces_topic) remove_topic(selection_, present->body);
    auto plan = plan_restore(saved, present->body, selection_);
    if (!plan) return std::unexpected(plan.error());
    plan_ = *std::move(plan);
    present_limits_ = TopicLimits(present->body);
    for (auto& [id, to] : plan_.destinations)
      to.has_messages = entry_.appended.contains(id);
    if (integer_at(*manifest, "format") >= Folder::transaction_format) warn_of_transactions(saved);
    records_.emplace(folder_, name_, items_at(*manifest, "indexes"), plan_);
    std::set<std::string> checked;
    if (const json::value* state = manifest->if_contains("state"))
      if (const auto problems = folder_.verify(name_, *state, checked); !problems.empty())
        return failure(problems.front());
    saved_ = std::move(saved);
    return {};
  }

  Checked<> read_spans() {
    auto spans = read_saved_spans(plan_, *records_);
    if (!spans) return std::unexpected(spans.error());
    spans_ = *std::move(spans);
    return {};
  }

  Checked<> warn_of_sessions() {
    const auto count = count_lost_sessions(options_, folder_, name_, plan_, selection_);
    if (!count) return std::unexpected(count.error());
    if (*count > 0)
      plan_.warnings.push_back(
          fmt::format("the wills and expiry times of {} MQTT sessions are not restored, because "
                      "their clients may have connected since. Only a new virtual host gets them",
                      *count));
    return {};
  }

  // A transaction stays within its vhost.
  void warn_of_transactions(const json::value& saved) {
    std::set<std::string> restored, left_out;  // the vhosts of such streams
    for (const json::value& row : items_at(saved, "queues")) {
      if (json_util::text_at(row, "type") != "stream") continue;
      const std::uint64_t id = json_util::count_at(row, "queue_id").value_or(0);
      (plan_.destinations.contains(id) ? restored : left_out)
          .insert(json_util::text_at(row, "vhost"));
    }
    for (const std::string& vhost : restored)
      if (left_out.contains(vhost))
        plan_.warnings.push_back(fmt::format(
            "the backup has Kafka's transactions, and only some streams of virtual host '{}' are "
            "restored. A transaction that also wrote to others may now be incomplete",
            vhost));
  }

  // A topic that is missing now may be created before it is locked. One whose records were all
  // deleted cannot take them back at their offsets.
  bool must_replace_topic(const json::value& saved, const json::value& present) const {
    if (!selection_.topic || options_.has("--append")) return false;
    const std::string vhost = target_vhost_of(selection_);
    const json::value topic = topic_row(present, vhost, *selection_.topic);
    return at(topic_row(saved, *selection_.vhost, *selection_.topic), "id") != at(topic, "id") ||
           is_empty_topic(options_, vhost, topic);
  }

  Checked<> make_way() {
    const std::string copy = replaced_topic_name(*selection_.topic, entry_.started_ms);
    if (!std::exchange(entry_.has_made_way, true)) {
      if (auto done = make_way_for_topic(options_, journal_, selection_, copy); !done) return done;
      if (auto done = journal_.write(entry_); !done) return done;
    }
    if (call_node(options_, {"GET", path_of("exchanges", {target_vhost_of(selection_), copy}), ""}))
      plan_.warnings.push_back(fmt::format(
          "topic '{}' had been created again. The records that it had are now in topic '{}': "
          "process them, and then delete that topic",
          *selection_.topic, copy));
    return {};
  }

  Checked<> check_cluster_is_new() const {
    const auto cluster = describe_cluster(options_);
    if (!cluster) return std::unexpected(cluster.error());
    const bool is_source = display_text(*cluster, "cluster_id") == entry_.cluster_id;
    if (!is_source && integer_at(*cluster, "queues") == 0) return {};
    if (const auto& other = journal_.unfinished())
      return failure(
          fmt::format("this cluster has an unfinished restore of backup {}: resume that, or start "
                      "a new cluster",
                      other->backup));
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
      if (!takes_batches(queue->body)) without_batches_.insert(to.target);
      to.has_messages = *messages > 0;
      if (to.has_messages) entry_.appended.insert(id);
      if (to.has_messages &&
          (drops_oldest(queue->body) || present_limits_.of(to.vhost, to.name).limits_bytes()))
        return failure(
            fmt::format("queue '{}' in virtual host '{}' holds {} messages, which its length limit "
                        "could drop to make room. Restore under another name",
                        to.name, to.vhost, *messages));
      if (to.has_messages && !options_.has("--append"))
        return failure(
            fmt::format("queue '{}' in virtual host '{}' holds {} messages. Use --append "
                        "to add to them, or {}",
                        to.name, to.vhost, *messages,
                        selection_.topic ? "restore only a missing partition with --queue. To go "
                                           "back to the backup, delete the topic first"
                                         : "restore under another name"));
      if (auto done = to.has_messages ? Checked<>() : check_empty_stream(id, to); !done)
        return done;
    }
    return {};
  }

  Checked<> check_empty_stream(std::uint64_t id, Destination& to) {
    const Checked<bool> is_used = has_used_offsets(options_, to, spans_);
    if (!is_used) return std::unexpected(is_used.error());
    if (!*is_used) return {};
    if (!options_.has("--append"))
      return failure(fmt::format(
          "stream '{}' in virtual host '{}' is empty, but has used offsets of the backup's "
          "messages. Delete the stream or its topic first, or use --append to give them new "
          "offsets",
          to.name, to.vhost));
    to.has_messages = true;
    entry_.appended.insert(id);
    return {};
  }

  Checked<> write() {
    if (auto done = journal_.write(entry_); !done) return done;
    if (auto done = write_settings(); !done) return done;
    // The streams of a topic that makes way get no restored rows.
    if (entry_.replaces_topic && !entry_.has_made_way)
      if (auto done = permit_writes(options_, journal_, truncated_streams(plan_)); !done)
        return done;
    if (auto done = lock_topics(options_, journal_, plan_); !done) return done;
    if (entry_.replaces_topic)
      if (auto done = make_way(); !done) return done;
    // In a new cluster, no queue or message expires until all are restored.
    std::vector<std::string> vhosts;
    if (!is_partial())
      for (const json::value& vhost : items_at(plan_.definitions, "vhosts"))
        vhosts.push_back(json_util::text_at(vhost, "name"));
    LimitSuspension suspension(options_, std::move(vhosts));
    Checked<> done = write_with_retries(suspension);
    if (done) done = suspension.end();
    if (done) done = count_messages();
    if (done) done = write_system_bindings();
    if (!done) return done;
    const auto own_account = definitions_.write_accounts();
    if (!own_account) return std::unexpected(own_account.error());
    // A will may be due at once, so its user and its destinations must exist.
    const auto lacking = restore_saved_state(options_, folder_, name_, plan_, selection_);
    if (!lacking) return std::unexpected(lacking.error());
    arrivals_.losses.insert(arrivals_.losses.end(), lacking->begin(), lacking->end());
    if (done = start_epochs(options_, plan_, entry_.started_ms); !done) return done;
    if (done = definitions_.delete_default_users(DefinitionWriter::Whose::others); !done)
      return done;
    return journal_.finish(*own_account);
  }

  // Gives up once no message has been confirmed for --timeout.
  Checked<> write_with_retries(LimitSuspension& suspension) {
    std::optional<Clock::time_point> deadline;
    for (bool is_first = true;; is_first = false) {
      const std::uint64_t confirmed_before = progress_.messages;
      progress_.skipped = 0;
      const Checked<> done = attempt(suspension, is_first);
      if (done || done.error().code != exit_unavailable) return done;
      if (!deadline || progress_.messages > confirmed_before) {
        deadline = Clock::now() + options_.timeout;
        const std::string& text = done.error().text;
        // The last error of a list is the one that has ended the import.
        const std::size_t start = done.error().is_list ? text.rfind('\n') + 1 : 0;
        say(options_, fmt::format("Trying again: {}", printable(text.substr(start))));
      }
      if (Clock::now() >= *deadline) return done;
      std::this_thread::sleep_for(pause_between_attempts);
    }
  }

  // Each attempt declares the queues, because transient ones may have ended with their node.
  // Finding the positions comes first, since it waits until such a queue answers or is deleted.
  Checked<> attempt(LimitSuspension& suspension, bool is_first) {
    using Stage = MessageWriter::Stage;
    MessageWriter messages(options_, plan_, *records_, entry_.id, progress_);
    if (is_first) say(options_, "Restoring the definitions");
    Checked<> done = definitions_.write_vhosts();
    if (done) done = suspension.begin();
    if (done && (is_resumed_ || !is_first)) done = messages.find_positions();
    if (done) done = definitions_.write_queues();
    if (done && is_first) say(options_, "Restoring the messages");
    if (done) done = messages.write(Stage::streams);
    if (done) done = find_shifted_streams();
    if (done) done = permit_writes(options_, journal_, truncated_streams(plan_));
    if (done) done = definitions_.write_bindings();
    for (const Stage stage : {Stage::histories, Stage::queues, Stage::delayed, Stage::secondaries})
      if (done) done = messages.write(stage);
    if (done && progress_.skipped > 0)
      return failure(fmt::format(
          "{} messages were not restored, because their queues were deleted or expired meanwhile",
          progress_.skipped.load()));
    return done ? messages.check_positions() : done;
  }

  // Once a stream has new messages, it must be read for this, so it precedes the permits.
  Checked<> find_shifted_streams() {
    auto texts = compare_offsets(options_, plan_, *records_, spans_);
    if (!texts) return std::unexpected(texts.error());
    shifts_ = *std::move(texts);
    return {};
  }

  Checked<> count_messages() {
    auto arrivals =
        count_arrivals(options_, plan_, *records_, {entry_.started_ms, journal_.node_time_ms()});
    if (!arrivals) return std::unexpected(arrivals.error());
    arrivals_ = *std::move(arrivals);
    arrivals_.losses.insert(arrivals_.losses.end(), shifts_.begin(), shifts_.end());
    return {};
  }

  Checked<> write_system_bindings() {
    const auto unusable = definitions_.write_system_bindings();
    if (!unusable) return std::unexpected(unusable.error());
    // Only one vhost has a system exchange, so a copy of that vhost cannot have these bindings.
    for (const std::string& text : *unusable)
      (selection_.to_vhost ? arrivals_.warnings : arrivals_.losses).push_back(text);
    return {};
  }

  std::unexpected<Failure> incomplete(const Failure& cause) const {
    const bool must_start_over =
        cause.text == queue::superseded_restore_reason && journal_.discard();
    const char* advice = !must_start_over ? "run the same command again to resume it"
                         : is_partial()   ? "remove what it has added and run it again"
                                          : "start a new cluster and run it again";
    const bool has_locks = !must_start_over && !truncated_streams(plan_).empty();
    const char* locks =
        has_locks ? ". Its streams and topics may refuse clients until then, or until you add "
                    "--abandon"
                  : "";
    return std::unexpected(Failure{
        .text = fmt::format("{}. The restore is incomplete: {}{}", cause.text, advice, locks),
        .code = cause.code,
        .is_list = cause.is_list});
  }

  const Options& options_;
  const Folder& folder_;
  const std::string name_;
  const Selection& selection_;
  const RestoreJournal& journal_;
  RestoreJournal::Entry entry_;
  bool is_resumed_ = false;
  json::value saved_;  // the backup's definitions
  RestorePlan plan_;
  TopicLimits present_limits_;  // of the target, before the restore
  std::optional<SavedRecords> records_;
  SavedSpans spans_;
  std::vector<std::string> shifts_;        // see compare_offsets()
  std::set<std::size_t> without_batches_;  // existing targets that cannot store them
  DefinitionWriter definitions_{options_, plan_, selection_};
  RestoreProgress progress_;
  Arrivals arrivals_;
};

}  // namespace

Checked<> abandon_restore(const Options& options, const Selection& selection) {
  const auto journal = RestoreJournal::open(options, selection);
  if (!journal) return std::unexpected(journal.error());
  if (!journal->unfinished())
    return failure(
        "no restore with these options is unfinished: give those of the interrupted one");
  return options.has("--dry-run") ? Checked<>() : journal->discard();
}

Checked<Restored> restore_backup(const Options& options, const Folder& folder,
                                 const std::string& name, const Selection& selection) {
  if (const auto cluster = describe_cluster(options); !cluster)
    return std::unexpected(cluster.error());
  const auto journal = RestoreJournal::open(options, selection);
  if (!journal) return std::unexpected(journal.error());
  // A newer backup may have been taken since the interruption.
  const auto& unfinished = journal->unfinished();
  const bool keeps_backup = unfinished && !options.value("--backup") &&
                            std::ranges::count(folder.backups(), unfinished->backup) > 0;
  return RestoreRun(options, folder, keeps_backup ? unfinished->backup : name, selection, *journal)
      .run();
}

}  // namespace warren::ctl::backup
