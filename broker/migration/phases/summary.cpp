#include "broker/migration/phases/summary.h"

#include <algorithm>
#include <string>

#include "broker/migration/streams/warren_source.h"
#include "broker/migration/transfer/transfer_state.h"

namespace warren::migration {

namespace {

void check_retention(Components& parts, const Queue& stream, const LedgerRow& row) {
  const auto there = measure_at_warren(parts.plan.destination, stream);
  if (!there || !*there)
    return parts.report_omission(name_of(stream) + " cannot be measured at the destination");
  const std::uint64_t kept = (*there)->end - (*there)->first;
  if ((*there)->first > 0 && kept < (row.at_source > 0u ? *row.at_source : row.confirmed))
    parts.report_degraded(
        fmt::format("{}: its retention at the destination has removed the records "
                    "before offset {}",
                    name_of(stream), (*there)->first));
}

void report_row(Components& parts, const Queue& queue, const LedgerRow& row) {
  constexpr std::string_view consequence =
      "could be read over only one protocol, so they lack some properties if they were published "
      "over the other";
  if (row.at_last_delivery > 0)
    parts.report_degraded(fmt::format("{}: {} messages had reached the delivery limit, and {}",
                                      name_of(queue), row.at_last_delivery, consequence));
  if (row.from_auto_delete > 0)
    parts.report_degraded(fmt::format("{}: {} messages of this auto-delete queue {}",
                                      name_of(queue), row.from_auto_delete, consequence));
  if (row.is_stream && row.confirmed > 0 &&
      (parts.destination.is_rabbitmq() || !parts.streams.is_direct(queue)))
    parts.report_degraded(fmt::format(
        "{}: {} records have the time of their copy{}", name_of(queue), row.confirmed,
        parts.destination.is_rabbitmq() ? ", and RabbitMQ delivers them without nested headers"
                                        : ""));
  if (row.may_be_confused)
    parts.report_degraded(name_of(queue) +
                          ": its order changed between two reads, so messages that are otherwise "
                          "equal may have each other's nested headers or AMQP 1.0 properties");
  if (row.may_be_reordered)
    parts.report_degraded(
        name_of(queue) +
        ": this run may have changed the order of its redelivered messages at the source. A later "
        "run moves them in the new order, and does not report that again");
  if (row.is_verified && row.waiting > 0)
    parts.report_omission(
        fmt::format("{} was deleted or has expired at the source, where it last had {} messages",
                    name_of(queue), row.waiting));
  if (row.gone() > 0 && !row.has_other_exits)
    parts.report_omission(fmt::format(
        "{}: {} messages were requeued at the source, and did not come again. Unless a client has "
        "taken them, look for them at its dead-letter exchange",
        name_of(queue), row.gone()));
}

void report_drops(Components& parts, const Queue& queue, const LedgerRow& row) {
  if (const std::uint64_t count = row.drops.suspect + row.drops.suspect_at_rabbitmq; count > 0)
    parts.report_omission(fmt::format(
        "{}: its TTL or length limit has dropped or dead-lettered {} messages while its clients "
        "were switching. The migration may have caused that",
        name_of(queue), count));
  if (row.drops.was_late && row.drops.is_uncounted)
    parts.report_degraded(name_of(queue) +
                          ": messages may have reached its TTL or length limit before they were "
                          "forwarded, and RabbitMQ cannot tell whether it has dropped any");
  if (row.drops.was_unattended && row.drops.has_history && row.readers.was_at_destination)
    parts.report_degraded(name_of(queue) +
                          ": the source may have dropped messages for its TTL or length limit "
                          "since an earlier run");
  // An application that connects only now and then looks like one that has been stopped.
  if (parts.plan.waits && row.drops.is_possible && row.drops.has_short_ttl && row.confirmed > 0 &&
      row.readers.was_at_source && !row.readers.was_at_destination)
    parts.report_degraded(fmt::format(
        "{}: {} messages have moved without its reader, which only the source has seen. Its TTL "
        "can drop them until that has switched",
        name_of(queue), row.confirmed));
}

void report_routes(Components& parts) {
  if (const std::uint64_t count = parts.transfer.progress().read_once; count > 0)
    parts.report_degraded(
        fmt::format("{} messages were forwarded over AMQP 0-9-1 alone, but an AMQP 1.0 client may "
                    "have connected to the source meanwhile. Its messages keep only the properties "
                    "that AMQP 0-9-1 has",
                    count));
  if (const std::uint64_t count = parts.transfer.progress().rerouted; count > 0)
    parts.report_degraded(
        fmt::format("{} messages now show the exchange '{}'; their original exchange is in the "
                    "header x-original-exchange",
                    count, migration_name));
  if (const std::uint64_t count = parts.transfer.progress().renamed; count > 0)
    parts.report_degraded(
        fmt::format("{} messages show the default exchange and their queue's name as the routing "
                    "key, because their headers fill a whole frame",
                    count));
  if (const std::uint64_t count = parts.transfer.progress().annotated; count > 0)
    parts.report_degraded(
        fmt::format("{} AMQP 1.0 messages show the default exchange and their "
                    "queue's name as the routing key",
                    count));
}

}  // namespace

Outcome<Completion> summarize(Components& parts, const Outcome<>& done) {
  const Plan& plan = parts.plan;
  const bool has_finished = done && !parts.transfer.is_stopped();
  bool adds_up = true;
  for (const auto& [name, row] : parts.ledger) {
    const Queue queue{.vhost = name.first, .name = name.second, .stream = row.is_stream};
    report_row(parts, queue, row);
    report_drops(parts, queue, row);
    if (has_finished && parts.preflight.shortened_streams.contains(name))
      check_retention(parts, queue, row);
    adds_up &= row.adds_up();
  }
  report_routes(parts);
  std::ranges::for_each(table_of(parts.ledger, parts.destination.is_rabbitmq()), plan.inform);
  const std::uint64_t saved = parts.saved.count();
  if (saved > 0) {
    if (!done) plan.warn(done.error());
    parts.report_omission(
        fmt::format("{} messages are saved in {}, because the source could not safely take them "
                    "back. Keep that "
                    "folder, and run the command again on this machine: it sends them first",
                    saved, plan.save_to.path));
  }
  for (const std::string& vhost : parts.definition_sync.vhosts())
    parts.markers.update(vhost);
  if (!has_finished && saved > 0) return Completion::partial;
  if (!done) return std::unexpected(done.error());
  if (!has_finished) return Completion::stopped;
  if (!adds_up && !parts.has_omissions())
    parts.report_omission("the table has incomplete queues: run the command again");
  plan.inform(fmt::format(
      "Done: {} messages have moved{}.", parts.transfer.progress().moved,
      parts.has_omissions() ? ", but the migration is incomplete: see the warnings" : ""));
  return parts.has_omissions() ? Completion::partial : Completion::all;
}

}  // namespace warren::migration
