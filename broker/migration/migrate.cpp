#include "broker/migration/migrate.h"

#include <algorithm>
#include <iterator>

#include "broker/migration/broker_inventory.h"
#include "broker/migration/clients.h"
#include "broker/migration/migration_user.h"
#include "broker/migration/mqtt/mqtt_losses.h"
#include "broker/migration/mqtt/retained_copy.h"
#include "broker/migration/nack_default.h"
#include "broker/migration/phases/components.h"
#include "broker/migration/phases/rounds.h"
#include "broker/migration/phases/source_definitions.h"
#include "broker/migration/phases/summary.h"
#include "broker/migration/plan/refusals.h"

namespace warren::migration {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds short_round{3};
constexpr std::chrono::seconds reload_interval{5}, quorum_patience{60};
constexpr int max_rounds_without_progress = 3;

class Migration {
 public:
  Migration(const Plan& plan, const BrokerInventory& source, const BrokerInventory& destination,
            const Preflight& preflight, SavedMessages& saved)
      : plan_(plan), parts_(plan_, source, destination, preflight, saved) {
    keep_forwarding_during(plan_.source);
    keep_forwarding_during(plan_.destination);
    parts_.transfer.set_has_applications(plan.waits);
  }

  Outcome<Completion> run(const json::value& definitions) {
    if (auto forgotten = parts_.checkpoint.forget_deleted(); !forgotten)
      return std::unexpected(forgotten.error());
    const Outcome<bool> has_changed = parts_.handover.recover();
    if (!has_changed) return std::unexpected(has_changed.error());
    if (auto loaded = *has_changed ? definitions_.reload() : definitions_.load(definitions);
        !loaded)
      return std::unexpected(loaded.error());
    open_ledger();
    if (const auto loss = unlisted_retained_loss(parts_.plan, parts_.source, parts_.destination))
      parts_.report_degraded(*loss);
    Outcome<> done = prepare();
    const bool is_resumed = parts_.definition_sync.all_vhosts_live();
    if (done && !is_resumed) {
      parts_.plan.inform("Moving the messages ...");
      done = fill();
      if (done) done = fill_from_idle_source();
    }
    if (done && !parts_.definition_sync.all_vhosts_live() && !parts_.transfer.is_stopped())
      done = activate();
    // The readers may have switched during an earlier run.
    if (done && is_resumed && plan_.waits) done = prepare_forwarding();
    if (done && !parts_.transfer.is_stopped()) done = hand_over();
    if (done && !parts_.transfer.is_stopped()) done = catch_up();
    if (done && !parts_.transfer.is_stopped()) done = cut_over_clients();
    if (done && !parts_.transfer.is_stopped() && parts_.plan.waits) done = final_checks();
    parts_.transfer.finish();
    if (auto kept = rounds_.keeper().finish(done && !parts_.transfer.is_stopped()); done)
      done = kept;
    if (done && !parts_.transfer.is_stopped()) done = rounds_.count_drops();
    if (done && !parts_.transfer.is_stopped()) done = clean_up();
    for (const auto& [text, is_degraded] : unreadable_)
      is_degraded ? parts_.report_degraded(text) : parts_.report_omission(text);
    return summarize(parts_, done);
  }

 private:
  void keep_forwarding_during(Api& api) {
    api.send = [this, send = api.send](const Account& account, const Api::Request& request) {
      Outcome<Api::Response> response;
      // A Warren answers 503 while it has no quorum. Each change can be repeated.
      for (const auto until = Clock::now() + quorum_patience;;) {
        parts_.transfer.run_beside([&] { response = send(account, request); });
        if (!response || response->status != 503 || request.method == "GET" ||
            Clock::now() > until || !parts_.transfer.pause_before_retry())
          return response;
        parts_.warn_once("a broker refuses changes with status 503. They are retried for a minute");
      }
    };
  }

  std::uint64_t waiting_messages() const {
    std::uint64_t waiting = 0;
    for (const auto& [name, row] : parts_.ledger)
      waiting += row.is_verified ? 0 : row.waiting;
    return waiting;
  }

  void open_ledger() {
    for (const std::string& vhost : parts_.definition_sync.vhosts()) {
      for (const std::string& queue : parts_.saved.queues_in(vhost))
        parts_.ledger[{vhost, queue}].saved = parts_.saved.count({vhost, queue});
      for (const std::string& text : parts_.markers.missing(vhost))
        parts_.report_omission(text);
    }
  }

  // After --no-wait, the source may drop messages whose readers have switched.
  Outcome<> record_end(const std::string& vhost) {
    return plan_.waits ? parts_.checkpoint.set_forwarding(vhost, false)
                       : parts_.checkpoint.set_left_early(vhost, parts_.ledger);
  }

  Outcome<> clean_up() {
    for (const std::string& vhost : parts_.definition_sync.vhosts()) {
      if (auto noted = record_end(vhost); !noted) return noted;
      const std::size_t held = parts_.expiry.release_unused(vhost);
      if (auto applied = rounds_.hold_expiry(vhost); !applied) return applied;
      if (held > 0 && !parts_.destination.is_rabbitmq())
        parts_.plan.warn(
            fmt::format("the source still has consumers of {} with an expiry in vhost '{}'. The "
                        "limits of such a queue at the destination are suspended until you run "
                        "the command again",
                        quantity(held, "queue"), vhost));
    }
    return parts_.definition_sync.clean_up();
  }

  void report_held_back() {
    for (const auto& [name, why] : parts_.loss_check.held_back())
      parts_.report_omission(why);
  }

  Outcome<> prepare() {
    const bool direct_enqueue = !parts_.destination.is_rabbitmq();
    parts_.plan.inform(
        parts_.definition_sync.all_vhosts_live()
            ? "Resuming after the cutover; existing definitions at the destination are "
              "not changed ..."
            : "Copying the definitions ...");
    if (auto imported = parts_.definition_sync.import_accounts(); !imported) return imported;
    if (auto granted = parts_.definition_sync.grant_access(parts_.plan.to.account.user); !granted)
      return granted;
    for (const std::string& vhost : parts_.definition_sync.vhosts()) {
      const Outcome<> checked = parts_.transfer.check_vhost(vhost);
      if (!checked && checked.error().starts_with("the destination, "))
        return fault("{}. If it has another AMQP address, give that with --to", checked.error());
      if (!checked) return checked;
    }
    parts_.transfer.disconnect_idle();
    if (auto planned = plan_streams(); !planned) return planned;
    if (direct_enqueue)
      if (auto kept = keep_counting_nacks(); !kept) return kept;
    return parts_.definition_sync.prepare(direct_enqueue);
  }

  Outcome<> plan_streams() {
    Outcome<> done;
    for (const json::value& definition : items_of(member(parts_.source.definitions, "queues"))) {
      const Queue queue = Queue::of(definition);
      if (done && definitions_.has_queue(queue) &&
          text_at(member(definition, "arguments"), "x-queue-type") == "stream")
        done = parts_.streams.plan(queue);
    }
    parts_.streams.disconnect();
    return done;
  }

  // After a vhost's cutover, the operator may have deleted its default.
  Outcome<> keep_counting_nacks() {
    std::vector<std::string> vhosts = vhosts_that_counted_nacks(parts_.source, parts_.destination,
                                                                parts_.definition_sync.vhosts());
    std::erase_if(vhosts,
                  [this](const auto& vhost) { return parts_.checkpoint.is_cut_over(vhost); });
    if (vhosts.empty()) return {};
    const Outcome<std::string> notice = count_nacks_in(parts_.plan.destination, vhosts);
    if (notice) parts_.plan.inform(*notice);
    return without_value(notice);
  }

  // Runs rounds until a short one has transferred everything, or until the backlog stops shrinking.
  // That happens when publishers keep pace, or when another consumer locks the migration out.
  Outcome<> fill() {
    std::uint64_t least = UINT64_MAX;
    for (int without_progress = 0;
         without_progress < max_rounds_without_progress && !parts_.transfer.is_stopped();) {
      const Clock::time_point start = Clock::now();
      const Outcome<RoundResult> round = rounds_.run();
      if (!round) return without_value(round);
      if (round->missed == 0 && Clock::now() - start < short_round) break;
      without_progress += round->found >= least;
      least = std::min(least, round->found);
    }
    return {};
  }

  // If the applications were stopped for the migration, all queues move before the cutover.
  Outcome<> fill_from_idle_source() {
    if (!parts_.transfer.has_applications() || waiting_messages() == 0) return {};
    parts_.transfer.disconnect_idle();
    // The source lists the migration's own connections for a moment after their end.
    const auto until = Clock::now() + parts_.plan.reconnect_grace;
    do {
      parts_.transfer.run_for(round_pause);
      if (parts_.transfer.is_stopped()) return {};
      for (const std::string& vhost : parts_.definition_sync.vhosts())
        if (auto watched = parts_.drops.update(vhost); !watched) return watched;
      const Outcome<std::size_t> clients = count_clients();
      if (!clients || *clients > 0) return without_value(clients);
    } while (Clock::now() < until);
    parts_.transfer.set_has_applications(false);
    return fill();
  }

  Outcome<> activate() {
    Outcome<> done = definitions_.reload();
    if (done) done = parts_.definition_sync.import_accounts();
    // Activating a Warren can dead-letter messages to an exchange that a shovel reads.
    if (done && !parts_.destination.is_rabbitmq()) {
      done = parts_.definition_sync.import_queues();
      if (done) done = parts_.handover.prepare();
      if (parts_.transfer.is_stopped()) return done;
    }
    if (done) done = parts_.definition_sync.activate();
    for (const std::string& vhost : parts_.definition_sync.vhosts())
      if (done) done = rounds_.hold_expiry(vhost);
    return done;
  }

  Outcome<> hand_over() {
    parts_.transfer.disconnect_idle();
    const Outcome<> done = parts_.handover.cut_over();
    if (!done || parts_.plan.waits || parts_.transfer.is_stopped()) return done;
    const Outcome<std::size_t> clients = count_clients();
    return clients ? without_value(parts_.handover.finish(*clients > 0)) : without_value(clients);
  }

  // RabbitMQ cannot store a retained message without delivering it to the subscribers again.
  void report_retained_left() {
    for (const std::string& vhost : parts_.definition_sync.vhosts()) {
      Outcome<bool> has_any = !parts_.plan.retained_topics.empty();
      if (!*has_any && !parts_.from_rabbitmq)
        has_any = has_retained_messages(parts_.plan.source, vhost);
      const std::string subject = fmt::format("the retained MQTT messages in vhost '{}'", vhost);
      if (!has_any)
        parts_.report_degraded(subject +
                               " cannot be listed, and are not migrated: " + has_any.error());
      else if (*has_any)
        parts_.report_degraded(subject + " stay at the source: publish them again in RabbitMQ");
    }
  }

  void copy_retained() {
    if (parts_.transfer.is_stopped()) return;
    if (parts_.destination.is_rabbitmq()) return report_retained_left();
    if (parts_.from_rabbitmq && parts_.plan.mqtt.port == 0 && parts_.plan.retained_topics.empty()) {
      if (parts_.source.serves_mqtt(parts_.plan.source))
        parts_.report_degraded(
            "retained MQTT messages are not migrated, because the source has no suitable MQTT "
            "listener: give its address with --mqtt");
      return;
    }
    parts_.transfer.disconnect_idle();
    for (const std::string& vhost : parts_.definition_sync.vhosts()) {
      const Outcome<std::size_t> copied = parts_.retained.copy(vhost);
      if (copied && *copied > 0)
        parts_.plan.inform(fmt::format("Copied {} in vhost '{}'.",
                                       quantity(*copied, "retained MQTT message"), vhost));
      if (!copied)
        parts_.report_omission(
            fmt::format("the retained MQTT messages in vhost '{}' were not all copied: {}", vhost,
                        copied.error()));
    }
  }

  // Call before the final check of the queues, which then finds the messages that became due.
  void find_delayed_messages(WillsOf clients) {
    unreadable_.clear();
    for (const std::string& vhost : parts_.definition_sync.vhosts()) {
      if (const auto loss = delayed_will_loss(parts_.plan, parts_.source, vhost, clients))
        unreadable_.push_back({*loss, true});
      std::ranges::move(unreadable_messages(parts_.plan.source, parts_.source, vhost),
                        std::back_inserter(unreadable_));
    }
  }

  // Transfers the queues that waited for their bindings, and whatever arrived since an earlier run.
  Outcome<> catch_up() {
    // With --no-wait this check is the final one, and clients may have been active until now.
    if (!parts_.plan.waits) {
      find_delayed_messages(WillsOf::offline_clients);
      rounds_.on_source_in_use();
    }
    const Outcome<RoundResult> last =
        rounds_.verify(parts_.plan.waits ? Verify::nothing_ready : Verify::nothing_left);
    if (!last) return without_value(last);
    copy_retained();
    report_held_back();
    rounds_.report(last->discrepancies, !parts_.plan.waits);
    has_caught_up_ = last->discrepancies.empty();
    Outcome<> done;
    // Clear the reverse cutover, so that a later migration in the other direction starts afresh.
    for (const std::string& vhost : parts_.definition_sync.vhosts()) {
      if (done && !parts_.transfer.is_stopped())
        done = parts_.reverse_checkpoint.set_cut_over(vhost, false);
      if (done && !parts_.transfer.is_stopped()) done = parts_.checkpoint.set_cut_over(vhost, true);
    }
    return done;
  }

  Outcome<std::size_t> count_clients() {
    const Outcome<Clients> clients = list_clients(
        parts_.plan.source, parts_.definition_sync.vhosts(), parts_.handover.own_clients());
    if (!clients) return std::unexpected(clients.error());
    parts_.drops.add_uncounted_clients(*clients);
    const std::size_t own = parts_.transfer.source_connections();
    if (const std::size_t count = clients->count(own); count > 0) {
      awaited_ = fmt::format("Connections at the source: {}. Waiting for {}.", count,
                             clients->describe(own));
      return count;
    }
    awaited_.clear();
    // A reader that connects for a few milliseconds shows only in the statistics.
    const std::optional<QueueName> read = parts_.drops.recently_read();
    if (!read || plan_.reconnect_grace.count() == 0) return 0;
    awaited_ = fmt::format(
        "The source lists no client, but its statistics show a recent read of queue '{}' in vhost "
        "'{}'. Waiting until they show none for {} s. If an application connects only briefly to "
        "read it, point that at the destination.",
        read->second, read->first, reader_lag.count());
    return 1;
  }

  // The source's own events are no sign of an application.
  std::uint64_t forwarded() const {
    std::uint64_t count = 0;
    for (const auto& [name, row] : parts_.ledger)
      count += row.collects_events ? 0 : row.confirmed;
    return count;
  }

  // Forwards messages until the source has no clients and two rounds have found nothing. One round
  // is not enough, because a departing consumer's messages are requeued a moment later.
  Outcome<> await_idle_source() {
    QueueTransfer& transfer = parts_.transfer;
    std::string reported;
    bool has_moved = false;
    Clock::time_point loaded = Clock::now();
    // A client may be reconnecting right now, or may connect only briefly.
    Clock::time_point clients_until = loaded + parts_.plan.reconnect_grace;
    Clock::time_point not_before = clients_until;
    for (int quiet = 0; (quiet < 2 || Clock::now() < not_before) && !transfer.is_stopped();) {
      // An idle worker that has lost its connections would hide a client. So would a forwarder
      // that is still connecting, and one count of 0 is therefore not enough.
      if (reported.empty()) transfer.disconnect_idle();
      const bool is_exact = awaited_.empty();
      const std::uint64_t moved = forwarded();
      transfer.run_for(round_pause);
      const Outcome<std::size_t> clients = count_clients();
      if (!clients) return without_value(clients);
      if (*clients > 0) {
        rounds_.on_source_in_use();
        not_before = clients_until = Clock::now() + parts_.plan.reconnect_grace;
        transfer.set_has_applications(true);
      } else if (is_exact && Clock::now() >= clients_until) {
        transfer.set_has_applications(false);
      }
      if (*clients > 0 || (has_moved && Clock::now() < not_before)) transfer.start_forwarders();
      if (*clients > 0 && awaited_ != reported) parts_.plan.inform(awaited_);
      reported = awaited_;
      if (Clock::now() - loaded > reload_interval) {
        if (auto done = definitions_.reload(); !done) return done;
        if (auto done = parts_.handover.poll(); !done) return done;
        loaded = Clock::now();
      }
      const Outcome<RoundResult> found = rounds_.run();
      if (!found) return without_value(found);
      if (forwarded() > moved) {
        has_moved = true;
        rounds_.on_source_in_use();
        not_before = Clock::now() + parts_.plan.reconnect_grace;
      }
      quiet = is_exact && !transfer.has_applications() && found->left == 0 ? quiet + 1 : 0;
    }
    return transfer.stop_forwarders();
  }

  // The first consumer may switch as soon as the operator is asked to.
  Outcome<> prepare_forwarding() {
    parts_.transfer.disconnect_idle();
    const Outcome<std::size_t> clients = count_clients();
    if (!clients || *clients == 0) return without_value(clients);
    parts_.transfer.set_has_applications(true);
    parts_.transfer.start_forwarders();
    return without_value(rounds_.run());
  }

  Outcome<> cut_over_clients() {
    if (auto prepared = parts_.plan.waits ? prepare_forwarding() : Outcome<>(); !prepared)
      return prepared;
    const std::uint64_t waiting = waiting_messages();
    if (waiting > 0)
      parts_.plan.inform(
          fmt::format("{} at the source until the consumers have switched, so switch those first. "
                      "A queue without consumers moves once the source has no clients.",
                      quantity(waiting, "message stays", "messages stay")));
    parts_.plan.inform(
        has_caught_up_ && !parts_.has_omissions()
            ? "The destination has caught up. Point the clients at the destination now."
            : "The destination has caught up, except for the warnings above. Fix those "
              "first, or point the clients at the destination now.");
    parts_.transfer.begin_cutover();
    while (parts_.plan.waits && !parts_.transfer.is_stopped()) {
      if (auto quiet = await_idle_source(); !quiet || parts_.transfer.is_stopped()) return quiet;
      find_delayed_messages(WillsOf::all_clients);
      const std::uint64_t moved = forwarded();
      const Outcome<RoundResult> last = rounds_.verify(Verify::nothing_left);
      if (!last) return without_value(last);
      parts_.transfer.disconnect_idle();
      parts_.transfer.run_for(round_pause);
      const Outcome<std::size_t> clients = count_clients();
      if (!clients) return without_value(clients);
      if (*clients + last->left + parts_.transfer.source_connections() > 0 || forwarded() > moved) {
        rounds_.on_source_in_use();
        continue;
      }
      if (auto loaded = definitions_.reload(); !loaded) return loaded;
      const Outcome<bool> has_stopped_shovels = parts_.handover.finish(false);
      if (!has_stopped_shovels) return without_value(has_stopped_shovels);
      if (*has_stopped_shovels) {
        rounds_.on_source_in_use();
        continue;
      }
      rounds_.report(last->discrepancies, true);
      break;
    }
    return {};
  }

  // Warns about leftovers. An auto-delete queue is deleted when its last consumer leaves, so one
  // that never gets a consumer at the destination stays forever.
  Outcome<> final_checks() {
    copy_retained();
    report_held_back();
    if (auto loaded = definitions_.reload(); !loaded) return loaded;
    for (const auto& [vhost, name] : definitions_.auto_delete_queues()) {
      const std::string path = fmt::format("queues/{}/{}", escaped(vhost), escaped(name));
      const Outcome<json::value> here = parts_.plan.destination.get(path);
      if (here && count_at(*here, "consumers").value_or(0) == 0 && !parts_.plan.source.get(path))
        parts_.plan.warn(
            fmt::format("the auto-delete queue '{}' in vhost '{}' no longer exists at the source, "
                        "and has no consumer at the destination: delete it unless you expect one",
                        name, vhost));
    }
    return {};
  }

  Plan plan_;
  Components parts_;
  SourceDefinitions definitions_{parts_};
  Rounds rounds_{parts_, definitions_};
  std::vector<Unreadable> unreadable_;
  std::string awaited_;  // describes the clients of the last count; empty if that was 0
  bool has_caught_up_ = false;
};

void warn_about_mqtt(const Plan& plan, const BrokerInventory& source,
                     const BrokerInventory& destination) {
  if (plan.mqtt.port == 0 && !source.serves_mqtt(plan.source)) return;
  if (destination.is_rabbitmq())
    plan.warn(
        "retained MQTT messages are not migrated to RabbitMQ: publish them again. Waiting MQTT 5 "
        "messages lose the Payload Format Indicator and repeated User Properties");
}

Outcome<Completion> plan_and_run(Plan& plan, const BrokerInventory& source,
                                 const BrokerInventory& destination) {
  const auto same_cluster = fault("the source and the destination are the same cluster");
  // An import can copy RabbitMQ's id, so there only the temporary user tells.
  if (!source.is_rabbitmq() && source.cluster == destination.cluster) return same_cluster;
  SavedMessages saved(plan.save_to, source.cluster);
  const Outcome<Preflight> preflight = Preflight::of(plan, source, destination, saved);
  if (!preflight) return std::unexpected(preflight.error());
  std::ranges::for_each(preflight->lines(), plan.inform);
  if (plan.is_dry_run) {
    plan.inform("This was a dry run: nothing was changed.");
    return preflight->problems.empty() ? Completion::all : Completion::partial;
  }
  if (preflight->lacks_space && !plan.is_forced) {
    plan.warn(
        "nothing was changed, because the messages may not find space. Solve the problems above, "
        "or add --force to move as much as fits");
    return Completion::partial;
  }
  if (!plan.report({})) return Completion::stopped;
  if (auto created = create_migration_user(plan.destination, source, destination, plan.from.vhost);
      !created)
    return std::unexpected(created.error());
  plan.to.account = plan.destination.account;
  const std::string own = "users/" + plan.to.account.user;
  Outcome<Completion> moved =
      plan.source.get(own)
          ? same_cluster
          : Migration(plan, source, destination, *preflight, saved).run(source.definitions);
  if (const Outcome<> gone = plan.destination.remove(own); !gone && moved)
    plan.warn(fmt::format(
        "could not delete the temporary user '{}' at the destination, so delete it yourself: {}",
        plan.to.account.user, gone.error()));
  return moved;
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
  for (const auto& [api, broker] :
       {std::pair(&plan.source, &*source), std::pair(&plan.destination, &*destination)})
    if (auto checked = broker->check_release(*api); !checked)
      return std::unexpected(checked.error());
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
  return plan_and_run(plan, *source, *destination);
}

}  // namespace warren::migration
