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
      "could be read over only one protocol. A message that was published over the other lacks "
      "some properties";
  if (row.at_last_delivery > 0)
    parts.report_degraded(fmt::format("{}: {} had reached the delivery limit, and {}",
                                      name_of(queue), quantity(row.at_last_delivery, "message"),
                                      consequence));
  if (row.from_auto_delete > 0)
    parts.report_degraded(fmt::format("{}: {} of this auto-delete queue {}", name_of(queue),
                                      quantity(row.from_auto_delete, "message"), consequence));
  if (row.is_stream && row.confirmed > 0 &&
      (parts.destination.is_rabbitmq() || !parts.streams.is_direct(queue)))
    parts.report_degraded(fmt::format("{}: {} the time of the copy{}", name_of(queue),
                                      quantity(row.confirmed, "record has", "records have"),
                                      parts.destination.is_rabbitmq()
                                          ? ", and RabbitMQ delivers records without nested headers"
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
        fmt::format("{} was deleted or has expired at the source, where it last had {}",
                    name_of(queue), quantity(row.waiting, "message")));
  if (row.gone() > 0 && !row.has_other_exits)
    parts.report_omission(
        fmt::format("{}: {} requeued at the source, and did not come again. Unless a client has "
                    "consumed from it, look at its dead-letter exchange",
                    name_of(queue), quantity(row.gone(), "message was", "messages were")));
}

void report_drops(Components& parts, const Queue& queue, const LedgerRow& row) {
  if (const std::uint64_t count = row.drops.suspect + row.drops.suspect_at_rabbitmq; count > 0)
    parts.report_omission(
        fmt::format("{}: its TTL or length limit has dropped or dead-lettered {} while its clients "
                    "were switching. The migration may have caused that",
                    name_of(queue), quantity(count, "message")));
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
    parts.report_degraded(
        fmt::format("{}: {} moved without its reader, which only the source has seen. Its TTL "
                    "can drop messages until that has switched",
                    name_of(queue), quantity(row.confirmed, "message has", "messages have")));
}

void report_routes(Components& parts) {
  if (const std::uint64_t count = parts.transfer.progress().read_once; count > 0)
    parts.report_degraded(
        fmt::format("{} forwarded over AMQP 0-9-1 alone, but an AMQP 1.0 client may "
                    "have connected to the source meanwhile. Its messages keep only the properties "
                    "that AMQP 0-9-1 has",
                    quantity(count, "message was", "messages were")));
  if (const std::uint64_t count = parts.transfer.progress().rerouted; count > 0)
    parts.report_degraded(
        fmt::format("{} the exchange '{}'; the original exchange is in the "
                    "header x-original-exchange",
                    quantity(count, "message now shows", "messages now show"), migration_name));
  if (const std::uint64_t count = parts.transfer.progress().renamed; count > 0)
    parts.report_degraded(
        fmt::format("{} the default exchange and the queue's name as the routing "
                    "key, because the headers fill a whole frame",
                    quantity(count, "message shows", "messages show")));
  if (const std::uint64_t count = parts.transfer.progress().annotated; count > 0)
    parts.report_degraded(
        fmt::format("{} the default exchange and the queue's name as the routing key",
                    quantity(count, "AMQP 1.0 message shows", "AMQP 1.0 messages show")));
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
        fmt::format("{} saved in {}, because a requeue at the source was not safe. Keep that "
                    "folder, and run the command again on this machine: it sends saved messages "
                    "first",
                    quantity(saved, "message is", "messages are"), plan.save_to.path));
  }
  for (const std::string& vhost : parts.definition_sync.vhosts())
    parts.markers.update(vhost);
  if (!has_finished && saved > 0) return Completion::partial;
  if (!done) return std::unexpected(done.error());
  if (!has_finished) return Completion::stopped;
  if (!adds_up && !parts.has_omissions())
    parts.report_omission("the table has incomplete queues: run the command again");
  plan.inform(fmt::format(
      "Done: {} moved{}.",
      quantity(parts.transfer.progress().moved, "message has", "messages have"),
      parts.has_omissions() ? ", but the migration is incomplete: see the warnings" : ""));
  return parts.has_omissions() ? Completion::partial : Completion::all;
}

}  // namespace warren::migration
