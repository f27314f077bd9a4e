#include "broker/migration/plan/preflight.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <iterator>
#include <map>
#include <thread>
#include <utility>

#include "broker/inspect/command_text.h"
#include "broker/migration/definition_sync.h"
#include "broker/migration/handover/broker_probe.h"
#include "broker/migration/handover/handover.h"
#include "broker/migration/loss_check.h"
#include "broker/migration/mqtt/mqtt_losses.h"
#include "broker/migration/mqtt/retained_copy.h"
#include "broker/migration/plan/refusals.h"
#include "broker/migration/saved/saved_markers.h"
#include "broker/migration/transfer/transfer_state.h"

namespace warren::migration {

namespace {

constexpr std::uint64_t stored_overhead_bytes = 64;  // docs/production/storage-limits.md
constexpr std::uint64_t usual_replicas = 3, low_delivery_limit = 10;
constexpr std::size_t max_named_limits = 20;
// RabbitMQ lists the sizes of its queues this much later.
constexpr std::chrono::seconds statistics_lag{6};

Outcome<> check_source_login(Uri uri, const std::string& vhost, bool is_rabbitmq) {
  uri.vhost = vhost;
  const Outcome<ProbedQueue> answer = probe_broker(uri, "", std::chrono::minutes(1));
  if (answer) return {};
  const std::string& error = answer.error();
  // A connection limit and a stopped vhost give the same text, followed by their cause.
  if (error.ends_with(fmt::format("refused for user '{}'", uri.account.user)))
    return fault("the source, {}. Run this there: {} set_permissions {} {} '.*' '.*' '.*'", error,
                 is_rabbitmq ? "rabbitmqctl" : "warrenctl", inspect::vhost_option(vhost),
                 inspect::shell_word(uri.account.user));
  return fault(
      "the source, {}{}", error,
      error.contains("NOT_ALLOWED") ? "" : ". Check the AMQP port and the login in its URI");
}

json::array in_vhost(const json::array& entries, const std::string& vhost) {
  json::array some;
  for (const json::value& entry : entries)
    if (text_at(entry, "vhost") == vhost) some.push_back(entry);
  return some;
}

json::value vhost_limits_in(const json::value& definitions, const std::string& vhost) {
  for (const json::value& parameter : items_of(member(definitions, "parameters")))
    if (text_at(parameter, "component") == "vhost-limits" && text_at(parameter, "vhost") == vhost)
      return member(parameter, "value");
  return nullptr;
}

// RabbitMQ's statistics lag or are disabled. Without them it lists lengths, but no sizes.
Outcome<std::map<QueueName, json::value>> count_messages(const Api& source,
                                                         const std::string& vhost) {
  const std::string path =
      fmt::format("queues/{}?columns=vhost,name,messages,message_bytes", escaped(vhost));
  const Outcome<json::value> statistics = source.get(path);
  if (!statistics) return std::unexpected(statistics.error());
  const Outcome<json::value> current =
      source.get(path + "&disable_stats=true&enable_queue_totals=true");
  if (!current) return std::unexpected(current.error());
  auto counts = by_name(*statistics);
  for (const auto& [name, row] : by_name(*current)) {
    json::value& known = counts[name];
    if (count_at(row, "messages") > 0u && count_at(known, "messages").value_or(0) == 0)
      known = json::object{{"messages", member(row, "messages")}};
  }
  return counts;
}

class PreflightCheck {
 public:
  PreflightCheck(const Plan& plan, const BrokerInventory& source,
                 const BrokerInventory& destination)
      : plan_(plan),
        source_(source),
        destination_(destination),
        moving_(movable(source.definitions, plan.from.vhost)),
        existing_(by_name(member(destination.definitions, "queues"))),
        checkpoint_(plan.destination, source.cluster, destination.definitions) {
    for (const json::value& vhost : items_of(member(moving_, "vhosts")))
      vhosts_.push_back(text_at(vhost, "name"));
  }

  Outcome<Preflight> run(SavedMessages& saved) {
    if (vhosts_.empty())
      return fault("the source has no vhost '{}': correct the end of its URI",
                   plan_.from.vhost.value_or("/"));
    read_destination_limits();
    for (const std::string& vhost : vhosts_) {
      Outcome<> done = saved.load(vhost);
      if (done) done = check_vhost(vhost);
      if (!done) return std::unexpected(done.error());
    }
    if (empty_vhosts_ > 0)
      result_.contents.push_back(fmt::format(
          "{} no messages.", quantity(empty_vhosts_, "vhost that lists", "vhosts that list")));
    check_disks();
    check_saved(saved);
    describe_effects();
    const Outcome<HandoverPlan> handover = plan_handover(
        {plan_.source, source_, plan_.from}, {plan_.destination, destination_, plan_.to}, vhosts_);
    if (!handover) return std::unexpected(handover.error());
    std::ranges::copy(handover->source_changes, std::back_inserter(result_.source_changes));
    std::ranges::copy(handover->kill_risks, std::back_inserter(result_.kill_risks));
    std::ranges::copy(handover->notes, std::back_inserter(result_.notes));
    std::ranges::copy(handover->obstacles, std::back_inserter(result_.problems));
    return std::move(result_);
  }

 private:
  bool reads_twice() const {
    return source_.is_rabbitmq_4() && plan_.reading == Reading::all_protocols;
  }

  bool reads_sessions() const {
    return source_.is_rabbitmq() && plan_.mqtt.port != 0 && plan_.reading == Reading::all_protocols;
  }

  void read_destination_limits() {
    if (destination_.is_rabbitmq()) return;
    const std::string size = text_at(
        plan_.destination.get("warren/node/settings").value_or(nullptr), "max_message_size");
    std::from_chars(size.data(), size.data() + size.size(), result_.max_message_bytes);
    storage_limits_ = items_of(plan_.destination.get("warren/storage-limits").value_or(nullptr));
    const auto depends_on_size = [this](const std::string& vhost) {
      return !checkpoint_.is_cut_over(vhost) && !in_vhost(storage_limits_, vhost).empty();
    };
    if (source_.is_rabbitmq() && !plan_.is_forced && std::ranges::any_of(vhosts_, depends_on_size))
      std::this_thread::sleep_for(statistics_lag);
  }

  Outcome<> check_vhost(const std::string& vhost) {
    const json::value source_limits = vhost_limits_in(moving_, vhost);
    // An interrupted handover may have left this limit, and the migration then restores it.
    if (count_at(source_limits, "max-connections") != 0u)
      if (auto allowed = check_source_login(plan_.from, vhost, source_.is_rabbitmq()); !allowed)
        return allowed;
    const Outcome<json::value> rows = list_queues(plan_.source, vhost);
    if (!rows) return without_value(rows);
    auto counted = count_messages(plan_.source, vhost);
    if (!counted) return without_value(counted);
    auto& counts = *counted;
    const Limits limits(in_vhost(policies_of(destination_.definitions), vhost),
                        policies_of(moving_),
                        destination_.is_rabbitmq() ? Broker::rabbitmq : Broker::warren);
    std::uint64_t queues = 0, new_queues = 0, unmeasured = 0, messages = 0, bytes = 0;
    for (const auto& [name, row] : by_name(*rows)) {
      const Queue queue = Queue::of(row);
      if (queue.exclusive || queue.name.starts_with("amq.")) continue;
      check_limits(queue, row, limits);
      check_reading(queue, counts[name]);
      has_auto_delete_ |= queue.auto_delete && needs_consumer(queue);
      ++queues;
      new_queues += !existing_.contains(name);
      if (queue.stream && existing_.contains(name)) continue;  // an earlier run may have copied it
      const auto size = count_at(counts[name], "message_bytes");
      const std::uint64_t count = count_at(counts[name], "messages").value_or(0);
      unmeasured += !size;
      messages += count;
      bytes += size.value_or(0) + (queue.stream ? 0 : count * stored_overhead_bytes);
    }
    for (const auto& [text, is_degraded] : unreadable_messages(plan_.source, source_, vhost)) {
      const std::string sentence = fmt::format("At present, {}.", text);
      is_degraded ? add_degradation(sentence) : result_.problems.push_back(sentence);
    }
    empty_vhosts_ += messages == 0;
    if (messages > 0)
      result_.contents.push_back(fmt::format(
          "Vhost '{}': {} with about {}, {} bytes.{}", vhost,
          quantity(queues, "queue or stream", "queues and streams"), quantity(messages, "message"),
          bytes,
          unmeasured == 0 ? ""
                          : fmt::format(" The source lists no size for {} of them.", unmeasured)));
    check_storage(vhost, bytes);
    if (source_limits.is_null()) check_queue_count(vhost, new_queues);
    return {};
  }

  // An import does not change an existing queue, and a new one gets the source's arguments.
  void check_limits(const Queue& queue, const json::value& row, const Limits& limits) {
    const auto existing = existing_.find({queue.vhost, queue.name});
    json::value there = existing == existing_.end() ? row : existing->second;
    if (there.is_object()) there.get_object().erase("effective_policy_definition");
    if (const std::string_view why = limits.stricter_by(there, row); !why.empty()) {
      result_.problems.push_back(
          fmt::format("The {} may be stricter in its {} at the destination. Its messages then stay "
                      "at the source.",
                      name_of(queue), why));
    } else if (!queue.is_compacted &&
               limits.may_shorten(there, row,
                                  source_.is_rabbitmq() ? Broker::rabbitmq : Broker::warren)) {
      result_.shortened_streams.emplace(queue.vhost, queue.name);
      add_degradation(fmt::format(
          "The retention of stream '{}' in vhost '{}' may remove records at the destination that "
          "the source still has. A policy there can raise max-age and max-length-bytes.",
          queue.name, queue.vhost));
    }
  }

  void check_reading(const Queue& queue, const json::value& counts) {
    has_streams_ |= queue.stream;
    if (queue.stream) return;
    const std::uint64_t messages = count_at(counts, "messages").value_or(0);
    if (queue.delivery_limit && (queue.quorum || !source_.is_rabbitmq())) {
      has_delivery_limits_ = true;
      if (*queue.delivery_limit <= low_delivery_limit && low_limits_.size() < max_named_limits)
        low_limits_.push_back(fmt::format("{} in {}", *queue.delivery_limit, name_of(queue)));
    }
    if (follows_reader(queue) && !plan_.waits)
      result_.notes.push_back(fmt::format(
          "With --no-wait, {} moves without its reader, and can drop or dead-letter messages until "
          "that has switched.",
          name_of(queue)));
    if (messages == 0) return;
    const std::uint64_t bytes = count_at(counts, "message_bytes").value_or(0);
    if (bytes / messages > result_.max_message_bytes)
      result_.problems.push_back(
          fmt::format("The {} has messages above the destination's max_message_size of {} bytes.",
                      name_of(queue), result_.max_message_bytes));
    if (reads_twice() && queue.quorum &&
        queue.delivery_limit.value_or(UINT64_MAX) < least_limit_for_two_reads)
      result_.problems.push_back(fmt::format(
          "The delivery limit of {} allows only one read. Its messages move only with --read-as.",
          name_of(queue)));
    if (source_.is_rabbitmq_4() && plan_.reading != Reading::amqp091 && queue.auto_delete)
      add_degradation(fmt::format(
          "The auto-delete {} is read only over AMQP 0-9-1, which hides the subject, the types and "
          "some annotations of AMQP 1.0 messages.",
          name_of(queue)));
  }

  void add_degradation(const std::string& text) {
    if (plan_.allows_degraded)
      result_.notes.push_back(text);
    else
      result_.problems.push_back(text + " --allow-degraded accepts this.");
  }

  // After the cutover, consumers at the destination make room.
  void check_storage(const std::string& vhost, std::uint64_t bytes) {
    const bool must_fit = !checkpoint_.is_cut_over(vhost);
    total_bytes_ += must_fit ? bytes : 0;
    for (const json::value& row : in_vhost(storage_limits_, vhost)) {
      const std::uint64_t limit = count_at(row, "max_stored_bytes").value_or(UINT64_MAX);
      const std::uint64_t free = limit - std::min(limit, count_at(row, "stored_bytes").value_or(0));
      if (bytes <= free) continue;
      result_.lacks_space |= must_fit;
      result_.problems.push_back(fmt::format(
          "Vhost '{}' needs {} bytes, but its max-stored-bytes at the destination leaves {}.",
          vhost, bytes, free));
    }
  }

  void check_queue_count(const std::string& vhost, std::uint64_t added) {
    const auto limit = count_at(vhost_limits_in(destination_.definitions, vhost), "max-queues");
    if (!limit || added == 0) return;
    const std::uint64_t needed =
        added + in_vhost(items_of(member(destination_.definitions, "queues")), vhost).size();
    if (needed > *limit)
      result_.problems.push_back(
          fmt::format("Vhost '{}' needs {}, but its max-queues at the destination is {}.", vhost,
                      quantity(needed, "queue"), *limit));
  }

  void check_disks() {
    const json::array nodes = items_of(plan_.destination.get("nodes").value_or(nullptr));
    for (const json::value& node : nodes) {
      const std::string name = text_at(node, "name");
      const std::uint64_t needed =
          total_bytes_ * std::min<std::uint64_t>(usual_replicas, nodes.size()) / nodes.size();
      const auto free = count_at(node, "disk_free"), reserve = count_at(node, "disk_free_limit");
      if (flag_at(node, "mem_alarm") || flag_at(node, "disk_free_alarm")) {
        result_.problems.push_back(fmt::format(
            "The destination's node {} has a memory or disk alarm, so no message moves.", name));
      } else if (reserve && free > reserve && needed > *free - *reserve) {
        result_.lacks_space = true;
        result_.problems.push_back(fmt::format(
            "The destination's node {} needs about {} bytes of disk, but has {} above its "
            "disk_free_limit.",
            name, needed, *free - *reserve));
      }
    }
  }

  void check_saved(const SavedMessages& saved) {
    if (saved.count() > 0)
      result_.contents.push_back(fmt::format(
          "First, {} saved in {}.", quantity(saved.count(), "message that is", "messages that are"),
          plan_.save_to.path));
    const SavedMarkers markers(plan_, source_, destination_, saved);
    for (const std::string& vhost : vhosts_)
      for (const std::string& text : markers.missing(vhost))
        result_.problems.push_back(fmt::format("Messages are missing here, as {}.", text));
    if (plan_.save_to.is_writable || (!has_delivery_limits_ && !reads_sessions())) return;
    result_.lacks_space = true;
    result_.problems.push_back(
        fmt::format("No message can be saved in {}. Name a writable folder with --save-to.",
                    plan_.save_to.path));
  }

  void describe_effects() {
    std::vector<std::string>& changes = result_.source_changes;
    if (!low_limits_.empty()) {
      changes.push_back(fmt::format(
          "An unconfirmed message near its delivery limit is taken and saved in {}. If the "
          "destination has failed, a global parameter records that.",
          plan_.save_to.path));
      result_.kill_risks.push_back(fmt::format(
          "Messages in transit use up {} of their delivery limit, and the source dead-letters or "
          "drops those that exceed it. The limit is {}.",
          reads_twice() ? "two deliveries" : "one delivery", fmt::join(low_limits_, ", ")));
    }
    if (has_auto_delete_ && plan_.waits) {
      changes.emplace_back(
          "An auto-delete queue whose consumer has switched is kept, or declared again, until the "
          "command ends.");
      result_.kill_risks.emplace_back(
          "Such an auto-delete queue is deleted at any interruption, and misses messages until it "
          "is declared again.");
    }
    if (reads_sessions()) {
      changes.emplace_back("The command connects as each offline MQTT 5 client that has messages.");
      result_.kill_risks.emplace_back("MQTT 5 messages of QoS 0 that are in transit are lost.");
    }
    if (!Checkpoint(plan_.source, destination_.cluster, source_.definitions).cut_over().empty())
      changes.emplace_back(
          "The parameters 'warren-move from ...' of the opposite migration are reset.");
    if (plan_.is_dry_run) add_warnings_of_the_run();
  }

  // A real run gives these warnings itself.
  void add_warnings_of_the_run() {
    std::ranges::copy(refused_definitions(moving_, plan_.destination, destination_),
                      std::back_inserter(result_.problems));
    std::ranges::for_each(exchange_warnings(moving_), plan_.warn);
    std::ranges::for_each(topic_warnings(moving_, destination_), plan_.warn);
    const auto leaves_retained = [this](const std::string& vhost) {
      return !plan_.retained_topics.empty() ||
             (!source_.is_rabbitmq() && has_retained_messages(plan_.source, vhost).value_or(true));
    };
    if (destination_.is_rabbitmq() && std::ranges::any_of(vhosts_, leaves_retained))
      add_degradation("Retained MQTT messages stay at the source.");
    if (source_.is_rabbitmq() && !destination_.is_rabbitmq() && plan_.mqtt.port == 0 &&
        source_.serves_mqtt(plan_.source))
      add_degradation(
          "Retained MQTT messages stay at the source, which has no suitable MQTT listener: give "
          "its address with --mqtt.");
    if (const auto loss = unlisted_retained_loss(plan_, source_, destination_))
      add_degradation(*loss + ".");
    for (const std::string& vhost : vhosts_)
      if (const auto loss = delayed_will_loss(plan_, source_, vhost, WillsOf::offline_clients))
        add_degradation(*loss + ".");
    if (has_streams_ && destination_.is_rabbitmq())
      add_degradation("The records of streams get new offsets and times.");
    else if (has_streams_ && source_.is_rabbitmq() && plan_.stream_port == 0 &&
             source_.stream_ports(plan_.source, plan_.from.tls.has_value()).empty())
      add_degradation(
          "Without the source's stream protocol, the records of streams get the time of the copy.");
  }

  const Plan& plan_;
  const BrokerInventory& source_;
  const BrokerInventory& destination_;
  const json::value moving_;
  const std::map<QueueName, json::value> existing_;  // at the destination
  const Checkpoint checkpoint_;
  std::vector<std::string> vhosts_, low_limits_;
  bool has_auto_delete_ = false;
  json::array storage_limits_;
  std::uint64_t total_bytes_ = 0, empty_vhosts_ = 0;
  bool has_streams_ = false, has_delivery_limits_ = false;
  Preflight result_;
};

}  // namespace

Outcome<Preflight> Preflight::of(const Plan& plan, const BrokerInventory& source,
                                 const BrokerInventory& destination, SavedMessages& saved) {
  return PreflightCheck(plan, source, destination).run(saved);
}

std::vector<std::string> Preflight::lines() const {
  std::vector<std::string> all;
  const auto add = [&](const char* title, const std::vector<std::string>& sentences) {
    if (!sentences.empty()) all.emplace_back(title);
    for (const std::string& sentence : sentences)
      all.push_back("  - " + sentence);
  };
  add("Plan: copy the definitions, and move", contents);
  add("Changes to the source:", source_changes);
  add("Risks if the command is killed or loses the source:", kill_risks);
  add("Notes:", notes);
  add("Problems:", problems);
  return all;
}

}  // namespace warren::migration
