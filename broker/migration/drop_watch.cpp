#include "broker/migration/drop_watch.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "broker/migration/loss_check.h"
#include "broker/migration/mqtt/mqtt_sessions.h"

namespace warren::migration {

namespace {

constexpr std::chrono::seconds rabbitmq_reading_pause{2};

Outcome<std::map<QueueName, json::value>> list_counters(const Api& api, const std::string& vhost) {
  const Outcome<json::value> rows = api.get(fmt::format(
      "queues/{}?columns=vhost,name,type,auto_delete,consumers,messages,message_stats,ledger",
      escaped(vhost)));
  if (!rows) return std::unexpected(rows.error());
  return by_name(*rows);
}

std::uint64_t sum_of(const json::value& object, std::initializer_list<const char*> names) {
  std::uint64_t sum = 0;
  for (const char* name : names)
    sum += count_at(object, name).value_or(0);
  return sum;
}

std::uint64_t taken_from(const json::value& queue) {
  return sum_of(member(queue, "message_stats"), {"ack", "deliver_no_ack", "get_no_ack"});
}

std::uint64_t published_to(const json::value& queue) {
  return sum_of(member(queue, "message_stats"), {"publish"});
}

// The migration itself polls auto-delete queues, and a RabbitMQ's empty quorum queues.
std::uint64_t polls_of(const json::value& queue, bool is_rabbitmq) {
  const json::value& counters = member(queue, "message_stats");
  if (flag_at(queue, "auto_delete")) return 0;
  return sum_of(counters, {"get", "get_no_ack"}) +
         (is_rabbitmq && text_at(queue, "type") == "quorum" ? 0 : sum_of(counters, {"get_empty"}));
}

bool has_risen(std::optional<std::uint64_t>& last, std::uint64_t now) {
  return now > std::exchange(last, now).value_or(now);
}

// Returns the drops since the `last` reading of a ledger. A recreated queue starts a new ledger.
std::uint64_t new_drops(const json::value& queue, std::optional<std::uint64_t>& last) {
  const json::value& ledger = member(queue, "ledger");
  if (ledger.is_null()) return 0;
  const std::uint64_t now = sum_of(member(ledger, "removed"), {"expired", "max_length"}) +
                            sum_of(member(ledger, "dead_lettered"), {"expired", "max_length"});
  const std::uint64_t before = std::exchange(last, now).value_or(now);
  return now >= before ? now - before : now;
}

// RabbitMQ's counts of acknowledgements lag or get lost, but at least so many messages were taken.
std::uint64_t least_taken(const LedgerRow& row, std::uint64_t first_taken) {
  return std::max(first_taken, row.drops.earlier.taken) + row.taken;
}

// RabbitMQ counts no drops for a queue, so they are what is left of its other counters. The result
// is negative if the queue has had messages that these omit, such as dead letters.
std::int64_t missing_from(const json::value& queue, const LedgerRow& row, std::uint64_t first_taken,
                          std::uint64_t present) {
  const std::uint64_t taken =
      std::max(taken_from(queue) + row.taken_uncounted, least_taken(row, first_taken));
  return static_cast<std::int64_t>(published_to(queue) - taken - present);
}

// The messages that an emptied queue has got since it had `published`, less those that the
// migration has taken since `taken`. Earlier rejections and lost counts can add to `missing`, but
// not to these.
std::int64_t unread_in(const json::value& queue, const LedgerRow& row,
                       std::optional<std::uint64_t> published, std::uint64_t taken,
                       std::int64_t missing) {
  if (!row.drops.may_hide_ttls || !row.is_verified || !published) return 0;
  const auto unread = static_cast<std::int64_t>(published_to(queue) - *published -
                                                (row.taken - taken) - row.at_source.value_or(0));
  return std::max<std::int64_t>(std::min(unread, missing), 0);
}

// The queues that dead letters or MQTT's messages may have reached, whatever the bindings' keys.
// The counters of a `balanced` queue leave no room for dead letters, unless it is one of those.
Outcome<std::set<QueueName>> uncounted_targets(DropWatch::Broker broker, const std::string& vhost,
                                               bool has_mqtt, const std::set<QueueName>& balanced) {
  const Outcome<json::value> rows = list_queues(broker.api, vhost);
  if (!rows) return std::unexpected(rows.error());
  std::set<QueueName> exchanges, queues;
  const json::array& bindings = items_of(member(broker.inventory.definitions, "bindings"));
  // Only the sessions' bindings show another mqtt.exchange.
  if (has_mqtt) exchanges.emplace(vhost, "amq.topic");
  for (const json::value& binding : bindings)
    if (has_mqtt && mqtt_client_of(text_at(binding, "destination")))
      exchanges.emplace(vhost, text_at(binding, "source"));
  for (std::size_t known = SIZE_MAX; std::exchange(known, queues.size()) != queues.size();) {
    for (const json::value& row : items_of(*rows)) {
      const QueueName name{vhost, text_at(row, "name")};
      if (balanced.contains(name) && !queues.contains(name)) continue;
      const auto [exchange, key] = Queue::of(row).dead_letter_route;
      if (exchange) exchanges.emplace(vhost, *exchange);
      if (exchange == "" && key) queues.emplace(vhost, *key);
    }
    queues.merge(
        queues_behind(bindings, [&](const QueueName& one) { return exchanges.contains(one); }));
  }
  return queues;
}

}  // namespace

Outcome<> DropWatch::update(const std::string& vhost) {
  if (auto done = read_destination(vhost); !done) return done;
  const auto now = std::chrono::steady_clock::now();
  if (now < next_reading_[vhost]) return {};
  if (source_.inventory.is_rabbitmq()) next_reading_[vhost] = now + rabbitmq_reading_pause;
  return read_source(vhost);
}

// A drop counts against the migration while the queue's reader may still be at the source, or while
// the migration adds messages, which can arrive in bursts. A delay queue has no reader at all.
Outcome<> DropWatch::read_destination(const std::string& vhost) {
  const auto listed = list_counters(destination_.api, vhost);
  if (!listed) return without_value(listed);
  const bool has_lost_dead_letters = std::ranges::any_of(*listed, [](const auto& one) {
    return sum_of(member(one.second, "ledger"), {"dead_letters_lost"}) > 0;
  });
  for (const auto& [name, queue] : *listed) {
    const auto found = ledger_.find(name);
    if (found == ledger_.end() || found->second.is_stream) continue;
    LedgerRow& row = found->second;
    Counters& counters = counters_[name];
    std::uint64_t drops = new_drops(queue, counters.at_destination);
    const bool is_apart =
        row.readers.was_at_source && (row.readers.is_at_source || !row.readers.was_at_destination);
    // A publisher learns of a refusal, but a dead letter is lost.
    const std::uint64_t refused = sum_of(member(queue, "ledger"), {"refused"});
    if (!is_apart || refused < counters.refused.value_or(UINT64_MAX)) counters.refused = refused;
    if (has_lost_dead_letters) drops += refused - *std::exchange(counters.refused, refused);
    const bool is_fed = row.readers.was_at_destination && row.confirmed > counters.confirmed_before;
    row.drops.count += drops;
    row.drops.suspect += is_apart || is_fed ? drops : 0;
    counters.confirmed_before = std::exchange(counters.confirmed, row.confirmed);
    const std::uint64_t reads =
        sum_of(member(queue, "message_stats"), {"deliver_get", "get_empty"});
    if (!counters.first_reads) {
      counters.first_reads = reads;
      counters.moved_earlier =
          std::max(sum_of(member(queue, "ledger"), {"received"}), published_to(queue));
    }
    // The migration itself has consumers only on expiring queues.
    const bool shows_reader = flag_at(queue, "auto_delete") || row.drops.may_hide_ttls;
    row.readers.was_at_destination |=
        reads > *counters.first_reads || (shows_reader && sum_of(queue, {"consumers"}) > 0);
  }
  return {};
}

// A drop counts against the migration once the queue's reader has switched.
Outcome<> DropWatch::read_source(const std::string& vhost) {
  const auto asked_at = std::chrono::steady_clock::now();
  const auto listed = list_counters(source_.api, vhost);
  if (!listed) return without_value(listed);
  for (const auto& [name, queue] : *listed) {
    const auto found = ledger_.find(name);
    if (found == ledger_.end() || found->second.is_stream) continue;
    LedgerRow& row = found->second;
    Counters& counters = counters_[name];
    const std::uint64_t polls = polls_of(queue, source_.inventory.is_rabbitmq());
    const bool has_polled = has_risen(counters.polls, polls);
    const bool has_taken =
        has_risen(counters.taken, taken_from(queue)) && row.received + row.confirmed == 0;
    if ((has_polled || has_taken) && !row.readers.was_at_destination)
      last_reads_[name] = std::chrono::steady_clock::now();
    row.has_other_exits |= has_polled && row.outstanding() > 0;
    row.readers.has_polled_source |= polls > 0;
    row.readers.was_at_source |= row.received + row.confirmed == 0 &&
                                 (polls > 0 || taken_from(queue) > counters.moved_earlier);
    const std::uint64_t drops = new_drops(queue, counters.at_source);
    row.drops.count += drops;
    row.drops.suspect += row.readers.was_at_destination ? drops : 0;
    const std::uint64_t total = row.drops.latest.unexplained = counters.at_source.value_or(0);
    row.drops.has_history = total != 0 && total != row.drops.earlier.unexplained;
    if (!row.readers.was_at_destination || row.readers.is_at_source || has_polled) {
      counters.switched_at.reset();
      counters.published.reset();
    } else if (!counters.switched_at) {
      if (row.at_source == 0u) counters.switched_at = std::chrono::steady_clock::now();
      counters.taken_at_switch = row.taken;
    } else if (!counters.published && asked_at > *counters.switched_at + reader_lag) {
      counters.published = published_to(queue);
    }
    if (counters.first_missing && row.readers.was_at_destination) continue;
    if (!counters.first_missing && row.taken == 0) counters.first_taken = taken_from(queue);
    const std::int64_t missing = std::max<std::int64_t>(
        missing_from(queue, row, counters.first_taken, sum_of(queue, {"messages"})), 0);
    counters.missing_before = counters.first_missing ? counters.missing : missing;
    counters.missing = missing;
    counters.first_missing = counters.first_missing.value_or(missing);
  }
  return {};
}

std::optional<QueueName> DropWatch::recently_read() const {
  const auto now = std::chrono::steady_clock::now();
  for (const auto& [name, read_at] : last_reads_)
    if (now <= read_at + reader_lag) return name;
  return std::nullopt;
}

std::set<QueueName> DropWatch::balanced_in(const std::map<QueueName, json::value>& listed) {
  std::set<QueueName> names;
  for (const auto& [name, queue] : listed) {
    const auto found = ledger_.find(name);
    if (found == ledger_.end()) continue;
    const LedgerRow& row = found->second;
    if (std::cmp_equal(
            missing_from(queue, row, counters_[name].first_taken, row.at_source.value_or(0)),
            row.drops.earlier.unexplained))
      names.insert(name);
  }
  return names;
}

Outcome<bool> DropWatch::conclude(const std::string& vhost) {
  next_reading_.erase(vhost);
  if (auto done = update(vhost); !done) return std::unexpected(done.error());
  if (!source_.inventory.is_rabbitmq()) return true;
  const auto listed = list_counters(source_.api, vhost);
  if (!listed) return std::unexpected(listed.error());
  const bool has_counters = !flag_at(source_.inventory.overview, "disable_stats") &&
                            text_at(source_.inventory.overview, "rates_mode") != "none";
  // A queue without counted publishes is idle, unless uncounted ones can reach it.
  std::optional<Outcome<std::set<QueueName>>> targets;
  const auto may_get_uncounted = [&](const QueueName& name) {
    if (!targets)
      targets = uncounted_targets(source_, vhost, mqtt_in_.contains(vhost), balanced_in(*listed));
    return amqp10_in_.contains(vhost) || !*targets || (*targets)->contains(name);
  };
  bool is_settled = true;
  for (const auto& [name, queue] : *listed) {
    const auto found = ledger_.find(name);
    if (found == ledger_.end()) continue;
    LedgerRow& row = found->second;
    is_settled &= row.gone() == 0 || row.has_other_exits;  // a client may have polled just now
    const Counters& counters = counters_[name];
    const std::int64_t missing =
        missing_from(queue, row, counters.first_taken, row.at_source.value_or(0));
    const std::int64_t first = counters.first_missing.value_or(0);
    const std::int64_t late = missing - std::min(counters.missing, counters.missing_before);
    // A reading under load is inexact, and one that is too high would hide later drops.
    row.drops.latest = {
        std::max<std::int64_t>(std::min(missing, first), 0) + row.taken_uncounted,
        least_taken(row, counters.first_taken) - std::min(row.taken, row.taken_uncounted)};
    if (!row.drops.is_possible) {
      row.drops.at_rabbitmq = row.drops.suspect_at_rabbitmq =
          unread_in(queue, row, counters.published, counters.taken_at_switch, late);
      is_settled &= row.drops.at_rabbitmq == 0;
      continue;
    }
    // Its publishers may have left since the earlier run.
    const bool may_hide_all = published_to(queue) == 0 &&
                              (row.drops.earlier.may_get_uncounted || may_get_uncounted(name));
    const bool is_known = has_counters && missing >= 0 && (missing == 0 || late >= 0) &&
                          !(row.drops.was_late && may_hide_all);
    row.drops.is_uncounted = !is_known;
    row.drops.at_rabbitmq = is_known ? std::max<std::int64_t>(missing - first, 0) : 0;
    row.drops.suspect_at_rabbitmq =
        is_known && row.drops.was_late ? std::max<std::int64_t>(late, 0) : 0;
    row.drops.has_history = !has_counters || missing < 0 || may_hide_all ||
                            std::cmp_greater(missing, row.drops.earlier.unexplained);
    row.drops.latest.may_get_uncounted = may_hide_all || missing < 0;
    is_settled &= !has_counters || (!row.drops.was_late && !row.drops.was_unattended &&
                                    (missing == 0 || missing == first));
  }
  return is_settled;
}

}  // namespace warren::migration
