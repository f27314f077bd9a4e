#include "broker/migration/migrate.h"

#include <algorithm>
#include <array>

#include "broker/base/counted_nacks.h"
#include "broker/migration/broker_inventory.h"
#include "broker/migration/clients.h"
#include "broker/migration/definition_sync.h"
#include "broker/migration/federation_handover.h"
#include "broker/migration/loss_check.h"
#include "broker/migration/migration_user.h"
#include "broker/migration/mqtt/delayed_wills.h"
#include "broker/migration/mqtt/mqtt_sessions.h"
#include "broker/migration/mqtt/retained_copy.h"
#include "broker/migration/nack_default.h"
#include "broker/migration/streams/stream_transfer.h"

namespace warren::migration {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds short_round{3};
constexpr std::chrono::seconds reload_interval{5};
constexpr int max_rounds_without_progress = 3;
constexpr std::chrono::milliseconds round_pause{500};
// RabbitMQ refreshes its listed counts every 5 s, and a leader election takes about as long.
constexpr std::chrono::seconds counts_lag{6}, verify_timeout{15};

class Migration {
 public:
  // `plan` must already use the migration user's account at the destination.
  Migration(const Plan& plan, const BrokerInventory& source, const BrokerInventory& destination)
      : plan_(plan),
        source_(source),
        destination_(destination),
        from_rabbitmq_(source.is_rabbitmq()),
        checkpoint_(plan.destination, source.cluster, destination.definitions),
        reverse_checkpoint_(plan.source, destination.cluster, source.definitions),
        definition_sync_(plan.destination, checkpoint_.cut_over(),
                         {[this](const std::string& text) { report_omission(text); },
                          [this](const std::string& text) { warn_once(text); }}),
        federation_({plan.source, source}, {plan.destination, destination}, checkpoint_,
                    {plan.inform, [this](const std::string& text) { report_omission(text); }}),
        transfer_(transfer_options(), checkpoint_),
        streams_(stream_options(), checkpoint_),
        loss_check_(plan.destination),
        wills_(plan.source, plan.destination),
        retained_(plan.source, plan.destination, {plan.mqtt, from_rabbitmq_, plan.retained_topics}),
        destination_queues_(by_name(member(destination.definitions, "queues"))) {}

  Outcome<Completion> run(const json::value& definitions, bool direct_enqueue) {
    if (auto forgotten = checkpoint_.forget_deleted(); !forgotten)
      return std::unexpected(forgotten.error());
    const Outcome<bool> has_changed = federation_.recover();
    if (!has_changed) return std::unexpected(has_changed.error());
    if (auto loaded = *has_changed ? reload_definitions() : load_definitions(definitions); !loaded)
      return std::unexpected(loaded.error());
    if (definition_sync_.vhosts().empty())
      return fault("the source has no vhost '{}'", plan_.from.vhost.value_or("/"));
    Outcome<> done = prepare(direct_enqueue);
    if (done && !definition_sync_.all_vhosts_live()) done = fill();
    if (done && !definition_sync_.all_vhosts_live() && !transfer_.is_stopped()) done = activate();
    if (done && !transfer_.is_stopped()) done = hand_over_links();
    if (done && !transfer_.is_stopped()) done = catch_up();
    if (done && !transfer_.is_stopped()) done = cut_over_clients();
    if (done && !transfer_.is_stopped() && plan_.waits) done = final_checks();
    transfer_.finish();
    if (done && transfer_.is_stopped()) return Completion::stopped;
    if (done) done = definition_sync_.clean_up();
    if (!done) return std::unexpected(done.error());
    if (const std::uint64_t count = transfer_.progress().rerouted; count > 0)
      plan_.warn(
          fmt::format("{} messages now show the exchange '{}'; their original exchange is in the "
                      "header x-original-exchange",
                      count, migration_name));
    if (const std::uint64_t count = transfer_.progress().renamed; count > 0)
      plan_.warn(
          fmt::format("{} messages show the default exchange and their queue's name as the routing "
                      "key, because their headers fill a whole frame",
                      count));
    plan_.inform(fmt::format(
        "Done: {} messages have moved{}.", transfer_.progress().moved,
        omissions_.empty() ? "" : ", but the migration is incomplete: see the warnings"));
    return omissions_.empty() ? Completion::all : Completion::partial;
  }

 private:
  QueueTransfer::Options transfer_options() {
    return {
        .from = plan_.from,
        .to = plan_.to,
        .window = plan_.window,
        .whole_ttl = plan_.whole_ttl,
        .from_rabbitmq = from_rabbitmq_,
        .from_rabbitmq_4 = source_.is_rabbitmq_4(),
        .to_rabbitmq_4 = destination_.is_rabbitmq_4(),
        .has_acquired_count = !rabbitmq_counts_nacks(text_at(source_.overview, "rabbitmq_version")),
        .reading = plan_.reading,
        .mqtt = plan_.mqtt,
        .warn = [this](const std::string& text) { warn_once(text); },
        .on_session_message = std::bind_front(&RetainedCopy::add_routing_key, &retained_),
        .on_session_read = std::bind_front(&DelayedWills::on_session_read, &wills_),
        .copy_of = [this](const Queue& queue) { return streams_.copy_of(queue); },
        .report = plan_.report};
  }

  StreamTransfer::Options stream_options() {
    return {.source = {plan_.from, plan_.source, source_},
            .destination = {plan_.to, plan_.destination, destination_},
            .stream_port = plan_.stream_port,
            .window = plan_.window,
            .warn = [this](const std::string& text) { warn_once(text); },
            .report_omission = [this](const std::string& text) { report_omission(text); },
            .on_copied = [this](std::uint64_t records) { transfer_.add_moved(records); },
            .keep_going = [this](std::uint64_t left) { return transfer_.poll(left); }};
  }

  void report_omission(const std::string& text) {
    if (omissions_.insert(text).second) plan_.warn(text);
  }

  void warn_once(const std::string& text) {
    if (warnings_.insert(text).second) plan_.warn(text);
  }

  Outcome<> load_definitions(const json::value& definitions) {
    json::value moving = movable(definitions, plan_.from.vhost);
    loss_check_.load_definitions(moving);
    federation_.take_upstreams(moving.get_object());
    for (const std::string& warning : exchange_warnings(moving))
      warn_once(warning);
    for (const std::string& warning : topic_warnings(moving, destination_))
      warn_once(warning);
    if (destination_.is_rabbitmq()) moving.get_object()["warren_topics"].emplace_array();
    if (from_rabbitmq_) sessions_.load_definitions(moving);
    const std::set<QueueName> known = std::exchange(defined_, {});
    for (const auto& [name, queue] : by_name(member(moving, "queues"))) {
      defined_.insert(name);
      if (known.contains(name)) continue;
      if (text_at(member(queue, "arguments"), "x-queue-type") == "stream") {
        if (auto saved = init_stream_position(queue); !saved) return saved;
      } else if (flag_at(queue, "auto_delete")) {
        auto_delete_.insert(name);
      } else if (name.second.starts_with("amq.") && flag_at(queue, "durable")) {
        report_omission(title_of("queues", queue) +
                        " has a server-generated name, which the destination does not accept; its "
                        "messages stay at the source");
      }
    }
    return definition_sync_.set_definitions(std::move(moving.get_object()));
  }

  void report_held_back() {
    for (const auto& [name, why] : loss_check_.held_back())
      report_omission(why);
  }

  Outcome<> reload_definitions() {
    transfer_.disconnect_idle();
    const auto definitions = export_definitions(plan_.source);
    return definitions ? load_definitions(*definitions) : without_value(definitions);
  }

  std::vector<Queue> auto_delete_in(const std::string& vhost) const {
    std::vector<Queue> queues;
    for (const auto& [its_vhost, name] : auto_delete_)
      if (its_vhost == vhost && !name.starts_with("amq."))
        queues.push_back({.vhost = vhost, .name = name});
    return queues;
  }

  Outcome<> prepare(bool direct_enqueue) {
    plan_.inform(definition_sync_.all_vhosts_live()
                     ? "Resuming after the cutover; existing definitions at the destination are "
                       "not changed ..."
                     : "Copying the definitions ...");
    if (auto imported = definition_sync_.import_accounts(); !imported) return imported;
    if (auto granted = definition_sync_.grant_access(plan_.to.account.user); !granted)
      return granted;
    for (const std::string& vhost : definition_sync_.vhosts())
      if (auto checked = transfer_.check_vhost(vhost, auto_delete_in(vhost)); !checked)
        return checked;
    transfer_.disconnect_idle();
    if (auto planned = plan_streams(); !planned) return planned;
    if (direct_enqueue)
      if (auto kept = keep_counting_nacks(); !kept) return kept;
    return definition_sync_.prepare(direct_enqueue);
  }

  Outcome<> plan_streams() {
    Outcome<> done;
    for (const json::value& definition : items_of(member(source_.definitions, "queues"))) {
      const Queue queue = Queue::of(definition);
      if (done && defined_.contains({queue.vhost, queue.name}) &&
          text_at(member(definition, "arguments"), "x-queue-type") == "stream")
        done = streams_.plan(queue);
    }
    streams_.disconnect();
    return done;
  }

  // After a vhost's cutover, the operator may have deleted its default.
  Outcome<> keep_counting_nacks() {
    std::vector<std::string> vhosts =
        vhosts_that_counted_nacks(source_, destination_, definition_sync_.vhosts());
    std::erase_if(vhosts, [this](const auto& vhost) { return checkpoint_.is_cut_over(vhost); });
    if (vhosts.empty()) return {};
    const Outcome<std::string> notice = count_nacks_in(plan_.destination, vhosts);
    if (notice) plan_.inform(*notice);
    return without_value(notice);
  }

  // If the stream already exists at the destination, the source's stream may be a copy of it. The
  // messages that both have are then skipped.
  Outcome<> init_stream_position(const json::value& definition) {
    const Queue stream = Queue::of(definition);
    const bool existed =
        !destination_queues_.try_emplace({stream.vhost, stream.name}, definition).second;
    const StreamPosition known = checkpoint_.stream_position(stream).value_or(StreamPosition());
    if (existed && (known.is_new || known.next > 0 || known.sent > 0 || known.copy.id != 0))
      return {};
    // A position saved at the source refers to an earlier stream of this name, and would make a
    // reverse migration skip messages of the new one.
    if (!existed && reverse_checkpoint_.stream_position(stream))
      if (auto forgotten = reverse_checkpoint_.set(stream, {}); !forgotten) return forgotten;
    const StreamPosition reverse =
        reverse_checkpoint_.stream_position(stream).value_or(StreamPosition());
    StreamPosition position{.next = reverse.shared, .is_new = !existed};
    position.copy.start = reverse.shared;
    if (reverse.shared > 0) position.copy.map = reverse.copy.map.inverse();
    return checkpoint_.set(stream, position);
  }

  Outcome<std::vector<Queue>> list(const std::string& vhost, Discrepancies& discrepancies) {
    const auto rows = list_queues(plan_.source, vhost);
    if (!rows) return std::unexpected(rows.error());
    std::vector<Queue> queues;
    for (const json::value& row : items_of(*rows))
      queues.push_back(Queue::of(row));
    const auto is_private = [](const Queue& one) {
      return one.exclusive || one.name.starts_with("amq.");
    };
    if (std::erase_if(queues, is_private) > 0 && !std::exchange(reported_exclusive_, true))
      plan_.inform(
          "Exclusive and server-named queues are not migrated, because they belong to their "
          "clients.");
    const auto is_new = [this](const Queue& one) {
      return !defined_.contains({one.vhost, one.name});
    };
    if (std::ranges::any_of(queues, is_new)) {
      Outcome<> done = reload_definitions();
      if (done) done = definition_sync_.import_queues();
      if (!done) return std::unexpected(done.error());
    }
    if (from_rabbitmq_ && !destination_.is_rabbitmq()) {
      const Outcome<bool> cancelled = wills_.cancel_obsolete(vhost, *rows, queues);
      if (!cancelled) return std::unexpected(cancelled.error());
      // A later will of the same client must count as a new queue.
      if (auto loaded = *cancelled ? reload_definitions() : Outcome<>(); !loaded)
        return std::unexpected(loaded.error());
    }
    const Broker destination =
        definition_sync_.routes(vhost).direct_enqueue ? Broker::warren : Broker::rabbitmq;
    if (auto checked = loss_check_.check(vhost, destination, *rows, queues); !checked)
      return std::unexpected(checked.error());
    for (const Queue& queue : queues)
      if (is_new(queue))
        discrepancies[{vhost, queue.name}] = {"it is missing from the source's definitions"};
    std::erase_if(queues, is_new);
    sessions_.assign(queues);
    for (const Queue& queue : queues)
      if (auto planned = queue.stream ? streams_.plan(queue) : Outcome<>(); !planned)
        return std::unexpected(planned.error());
    return queues;
  }

  // RabbitMQ counts a classic queue on request, but quorum queues and streams only periodically.
  // Waits until the counts that `goal` needs are newer than the last use of the source. Returns
  // whether it waited.
  bool await_current_counts(const std::vector<Queue>& queues, Verify goal) {
    const auto needs_periodic_count = [&](const Queue& queue) {
      // Only a stream's length reveals a compressed batch at its start or end.
      if (queue.stream) return goal != Verify::no && !streams_.is_direct(queue);
      return queue.quorum && goal == Verify::nothing_left;
    };
    const auto wait =
        std::chrono::ceil<std::chrono::milliseconds>(last_in_use_ + counts_lag - Clock::now());
    if (!from_rabbitmq_ || wait.count() <= 0 || std::ranges::none_of(queues, needs_periodic_count))
      return false;
    transfer_.run_for(wait);
    return true;
  }

  // If `only` is not null, the round is limited to the queues in it.
  Outcome<RoundResult> round(Verify goal = Verify::no, const Discrepancies* only = nullptr) {
    RoundResult all;
    for (const std::string& vhost : definition_sync_.vhosts()) {
      auto queues = list(vhost, all.discrepancies);
      if (queues && await_current_counts(*queues, goal)) queues = list(vhost, all.discrepancies);
      if (!queues) return std::unexpected(queues.error());
      if (only != nullptr)
        std::erase_if(*queues,
                      [&](const Queue& one) { return !only->contains({vhost, one.name}); });
      if (queues->empty() || transfer_.is_stopped()) continue;
      if (goal == Verify::nothing_left)
        if (auto listed = add_listed_messages(plan_.source, vhost, *queues); !listed)
          return std::unexpected(listed.error());
      std::vector<Queue> over_amqp = *queues;
      std::erase_if(over_amqp, [this](const Queue& one) { return streams_.is_direct(one); });
      Outcome<RoundResult> found;
      if (!over_amqp.empty())
        found = transfer_.round(over_amqp, definition_sync_.routes(vhost), goal);
      if (!found) return found;
      streams_.copy(*queues, goal, *found);
      all.found += found->found;
      all.missed += found->missed;
      all.left += found->left;
      all.discrepancies.merge(found->discrepancies);
      for (const std::string& failure : found->failures)
        report_omission(failure + "; its messages stay at the source");
      for (const std::string& loss : found->losses)
        report_omission(loss);
    }
    return all;
  }

  // Runs a round, then repeats it for the queues with discrepancies. Returns those that remain.
  Outcome<RoundResult> verify(Verify goal) {
    Outcome<RoundResult> first = round(goal);
    if (!first) return first;
    Discrepancies open = std::exchange(first->discrepancies, {});
    for (const auto deadline = Clock::now() + verify_timeout;
         !open.empty() && !transfer_.is_stopped();) {
      transfer_.disconnect_idle();
      for (const auto& [name, discrepancy] : std::exchange(open, {}))
        (discrepancy.is_final || Clock::now() > deadline ? first->discrepancies : open)[name] =
            discrepancy;
      if (open.empty()) break;
      transfer_.run_for(round_pause);
      Outcome<RoundResult> again = round(goal, &open);
      if (!again) return again;
      first->left += again->left;
      open = std::move(again->discrepancies);
    }
    return first;
  }

  // Until the migration ends, a discrepancy is only a warning, because it may still be resolved.
  void report(const Discrepancies& discrepancies, bool is_final) {
    for (const auto& [name, discrepancy] : discrepancies) {
      const std::string text =
          fmt::format("queue '{}' in vhost '{}' {} moved completely: {}", name.second, name.first,
                      is_final ? "has not" : "has not yet", discrepancy.reason);
      is_final ? report_omission(text) : plan_.warn(text);
    }
  }

  // Runs rounds until a short one has transferred everything, or until the backlog stops shrinking.
  // That happens when publishers keep pace, or when another consumer locks the migration out.
  Outcome<> fill() {
    plan_.inform("Moving the messages ...");
    std::uint64_t least = UINT64_MAX;
    for (int without_progress = 0;
         without_progress < max_rounds_without_progress && !transfer_.is_stopped();) {
      const Clock::time_point start = Clock::now();
      const Outcome<RoundResult> round = this->round();
      if (!round) return without_value(round);
      if (round->missed == 0 && Clock::now() - start < short_round) break;
      without_progress += round->found >= least;
      least = std::min(least, round->found);
    }
    return {};
  }

  Outcome<> activate() {
    Outcome<> done = reload_definitions();
    if (done) done = definition_sync_.import_accounts();
    return done ? definition_sync_.activate() : done;
  }

  Outcome<> hand_over_links() {
    transfer_.disconnect_idle();
    for (const std::string& vhost : definition_sync_.vhosts())
      if (auto moved = federation_.run(vhost); !moved) return moved;
    return {};
  }

  void copy_retained() {
    if (destination_.is_rabbitmq() || transfer_.is_stopped()) return;
    if (from_rabbitmq_ && plan_.mqtt.port == 0 && plan_.retained_topics.empty()) return;
    transfer_.disconnect_idle();
    for (const std::string& vhost : definition_sync_.vhosts()) {
      const Outcome<std::size_t> copied = retained_.copy(vhost);
      if (copied && *copied > 0)
        plan_.inform(
            fmt::format("Copied {} retained MQTT messages in vhost '{}'.", *copied, vhost));
      if (!copied)
        report_omission(
            fmt::format("the retained MQTT messages in vhost '{}' were not all copied: {}", vhost,
                        copied.error()));
    }
  }

  // Transfers the queues that waited for their bindings, and whatever arrived since an earlier run.
  Outcome<> catch_up() {
    // With --no-wait this check is the final one, and clients may have been active until now.
    if (!plan_.waits) last_in_use_ = Clock::now();
    const Outcome<RoundResult> last =
        verify(plan_.waits ? Verify::nothing_ready : Verify::nothing_left);
    if (!last) return without_value(last);
    copy_retained();
    report_held_back();
    report(last->discrepancies, !plan_.waits);
    if (!plan_.waits && last->missed > 0)
      report_omission(
          fmt::format("{} messages did not move: consumers at the source took them or block access "
                      "to the queue, or the queue is full at the destination. Fix the cause, then "
                      "run the command again",
                      last->missed));
    Outcome<> done;
    // Clear the reverse cutover, so that a later migration in the other direction starts afresh.
    for (const std::string& vhost : definition_sync_.vhosts()) {
      if (done && !transfer_.is_stopped()) done = reverse_checkpoint_.set_cut_over(vhost, false);
      if (done && !transfer_.is_stopped()) done = checkpoint_.set_cut_over(vhost, true);
    }
    return done;
  }

  Outcome<std::size_t> count_clients() {
    const Outcome<Clients> clients = list_clients(plan_.source, definition_sync_.vhosts());
    if (!clients) return std::unexpected(clients.error());
    return clients->count(transfer_.source_connections());
  }

  // Forwards messages until the source has no clients and two rounds have found nothing. One round
  // is not enough, because a departing consumer's messages are requeued a moment later.
  Outcome<> await_idle_source() {
    std::size_t reported_clients = 0;
    Clock::time_point loaded = Clock::now();
    // A client may be reconnecting right now, or may connect only briefly.
    Clock::time_point not_before = loaded + plan_.reconnect_grace;
    for (int quiet = 0; (quiet < 2 || Clock::now() < not_before) && !transfer_.is_stopped();) {
      // The count is exact only while the migration has no connection of its own.
      const bool is_exact = reported_clients == 0;
      if (is_exact) transfer_.disconnect_idle();
      transfer_.run_for(round_pause);
      const Outcome<std::size_t> clients = count_clients();
      if (!clients) return without_value(clients);
      if (*clients > 0) {
        last_in_use_ = Clock::now();
        not_before = last_in_use_ + plan_.reconnect_grace;
      }
      if (std::exchange(reported_clients, *clients) != *clients && *clients > 0)
        plan_.inform(
            fmt::format("Connections at the source: {}. Messages that they publish are forwarded.",
                        reported_clients));
      if (Clock::now() - loaded > reload_interval) {
        if (auto done = reload_definitions(); !done) return done;
        loaded = Clock::now();
      }
      const std::uint64_t moved = transfer_.progress().moved;
      const Outcome<RoundResult> found = round();
      if (!found) return without_value(found);
      if (transfer_.progress().moved > moved) {
        last_in_use_ = Clock::now();
        not_before = last_in_use_ + plan_.reconnect_grace;
      }
      quiet = is_exact && *clients + found->left == 0 ? quiet + 1 : 0;
    }
    return {};
  }

  Outcome<> cut_over_clients() {
    plan_.inform(omissions_.empty()
                     ? "The destination has caught up. Point the clients at the destination now."
                     : "The destination has caught up, except for the warnings above. Fix those "
                       "first, or point the clients at the destination now.");
    transfer_.begin_cutover();
    while (plan_.waits && !transfer_.is_stopped()) {
      if (auto quiet = await_idle_source(); !quiet || transfer_.is_stopped()) return quiet;
      const std::uint64_t moved = transfer_.progress().moved;
      const Outcome<RoundResult> last = verify(Verify::nothing_left);
      if (!last) return without_value(last);
      transfer_.disconnect_idle();
      transfer_.run_for(round_pause);
      const Outcome<std::size_t> clients = count_clients();
      if (!clients) return without_value(clients);
      if (*clients + last->left + transfer_.source_connections() > 0 ||
          transfer_.progress().moved > moved) {
        last_in_use_ = Clock::now();
        continue;
      }
      report(last->discrepancies, true);
      break;
    }
    return {};
  }

  // Warns about leftovers. An auto-delete queue is deleted when its last consumer leaves, so one
  // that never gets a consumer at the destination stays forever.
  Outcome<> final_checks() {
    copy_retained();
    report_held_back();
    if (auto loaded = reload_definitions(); !loaded) return loaded;
    for (const std::string& text : federation_.late_upstreams())
      report_omission(text);
    for (const auto& [vhost, name] : auto_delete_) {
      const std::string path = fmt::format("queues/{}/{}", escaped(vhost), escaped(name));
      const Outcome<json::value> here = plan_.destination.get(path);
      if (here && count_at(*here, "consumers").value_or(0) == 0 && !plan_.source.get(path))
        plan_.warn(
            fmt::format("the auto-delete queue '{}' in vhost '{}' no longer exists at the source, "
                        "and has no consumer at the destination: delete it unless you expect one",
                        name, vhost));
    }
    return {};
  }

  const Plan& plan_;
  const BrokerInventory& source_;  // both from before the migration
  const BrokerInventory& destination_;
  const bool from_rabbitmq_;
  Checkpoint checkpoint_;
  Checkpoint reverse_checkpoint_;  // of an earlier migration in the other direction
  DefinitionSync definition_sync_;
  FederationHandover federation_;
  QueueTransfer transfer_;
  StreamTransfer streams_;
  LossCheck loss_check_;
  MqttSessions sessions_;
  DelayedWills wills_;
  RetainedCopy retained_;
  std::map<QueueName, json::value> destination_queues_;
  std::set<QueueName> defined_, auto_delete_;  // at the source
  std::set<std::string> omissions_, warnings_;
  Clock::time_point last_in_use_ = Clock::now();  // when the source may last have had a client
  bool reported_exclusive_ = false;
};

// What the clients of a source with MQTT will miss.
void warn_about_mqtt(const Plan& plan, const BrokerInventory& source,
                     const BrokerInventory& destination) {
  const auto is_listed = [&](const char* protocol) { return source.port_of(protocol) != 0; };
  const std::array listeners{"mqtt", "mqtt/ssl", "http/web-mqtt", "https/web-mqtt"};
  if (plan.mqtt.port == 0 && std::ranges::none_of(listeners, is_listed)) return;
  if (destination.is_rabbitmq())
    return plan.warn(
        "retained MQTT messages are not migrated to RabbitMQ: publish them again. Waiting MQTT 5 "
        "messages lose the Payload Format Indicator and repeated User Properties");
  if (!source.is_rabbitmq() || !plan.retained_topics.empty()) return;
  plan.warn(plan.mqtt.port == 0
                ? "retained MQTT messages are not migrated, because the source has no suitable "
                  "MQTT listener: give its address with --mqtt"
                : "RabbitMQ cannot list its retained MQTT messages. Only those are migrated whose "
                  "topic has a subscription without wildcards, or a message in a session: name "
                  "the other topics with --retained-topics");
}

}  // namespace

Outcome<Completion> migrate(Plan plan) {
  const Outcome<BrokerInventory> source = BrokerInventory::of(plan.source);
  if (!source) return std::unexpected(source.error());
  // An earlier run may have imported a new password for this user. It also imported the source's
  // user, so try that account.
  if (const auto who = plan.destination.request("GET", "whoami"); who && who->status == 401) {
    const Account given = std::exchange(plan.destination.account, plan.source.account);
    if (!plan.destination.get("whoami")) plan.destination.account = given;
  }
  const Outcome<BrokerInventory> destination = BrokerInventory::of(plan.destination);
  if (!destination) return std::unexpected(destination.error());
  const Outcome<bool> direct_enqueue = is_warren(plan.destination);
  if (!direct_enqueue) return std::unexpected(direct_enqueue.error());
  std::ranges::for_each(protocol_warnings(*source, *destination), plan.warn);
  if (plan.reading == Reading::amqp10 && !source->is_rabbitmq_4())
    return fault("--read-as amqp10 needs RabbitMQ 4 as the source");
  if (plan.mqtt.port == 0)
    plan.mqtt.port = source->mqtt_port(plan.source, plan.mqtt.tls.has_value());
  warn_about_mqtt(plan, *source, *destination);
  if (plan.to.port == 0) plan.to.port = destination->port_of(plan.to.tls ? "amqp/ssl" : "amqp");
  // The default port may belong to the source.
  if (plan.to.port == 0 && destination->port_of(plan.to.tls ? "amqp" : "amqp/ssl") != 0)
    return fault("the destination has no {}:// listener: give its AMQP address with --to",
                 plan.to.scheme());
  if (auto created =
          create_migration_user(plan.destination, *source, *destination, plan.from.vhost);
      !created)
    return std::unexpected(created.error());
  plan.to.account = plan.destination.account;
  const std::string own = "users/" + plan.to.account.user;
  Outcome<Completion> moved =
      plan.source.get(own)
          ? fault("the source and the destination are the same cluster")
          : Migration(plan, *source, *destination).run(source->definitions, *direct_enqueue);
  if (const Outcome<> gone = plan.destination.remove(own); !gone && moved)
    plan.warn(fmt::format(
        "could not delete the temporary user '{}' at the destination, so delete it yourself: {}",
        plan.to.account.user, gone.error()));
  return moved;
}

}  // namespace warren::migration
