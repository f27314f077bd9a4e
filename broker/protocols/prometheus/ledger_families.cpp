#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/inspect/ledger/ledger_row.h"
#include "broker/inspect/ledger/loss_problems.h"
#include "broker/protocols/prometheus/families.h"

namespace warren::prometheus {

namespace {

using inspect::LedgerRow;
using inspect::LossKind;

Text& label_ledger(Text& text, const LedgerReading& queue) {
  return text.label("vhost", queue.info->vhost).label("queue", queue.info->name);
}

// Only counts above 0 have a sample, because most queues have none of them.
void add_named_counts(Page& page, const Metric& metric, std::string_view label,
                      const std::vector<LedgerReading>& queues,
                      std::vector<inspect::NamedCount> (LedgerRow::*counts)() const) {
  page.add_rows(metric, queues.size(), [&queues, label, counts](Text& text, std::size_t row) {
    const LedgerRow& ledger = queues[row].ledger;
    if (ledger.removals.empty() && ledger.incidents.empty()) return;
    for (const auto& [name, count] : (ledger.*counts)())
      if (count > 0)
        label_ledger(text, queues[row]).label(label, name).sample(static_cast<double>(count));
  });
}

void add_ledgers(Page& page, const std::vector<LedgerReading>& queues) {
  page.add_each(
      queues, label_ledger,
      {{{"warren_queue_received_total", Type::counter, "Messages that the queue has stored"},
        [](const LedgerReading& queue) { return static_cast<double>(queue.ledger.received); }},
       {{"warren_queue_acknowledged_total", Type::counter,
         "Messages that left the queue by an acknowledgement, also an automatic one"},
        [](const LedgerReading& queue) {
          return static_cast<double>(queue.ledger.acknowledged);
        }}});
  add_named_counts(page,
                   {"warren_queue_removed_total", Type::counter,
                    "Messages that left the queue for another reason; absent while 0"},
                   "reason", queues, &LedgerRow::removed_by_reason);
  add_named_counts(page,
                   {"warren_queue_dead_lettered_total", Type::counter,
                    "Messages that left the queue as dead letters; absent while 0"},
                   "cause", queues, &LedgerRow::dead_lettered_by_cause);
  add_named_counts(
      page,
      {"warren_queue_incidents_total", Type::counter,
       "Refused messages, duplicates, and lost or purged dead letters; absent while 0"},
      "incident", queues, &LedgerRow::named_incidents);
}

void add_ended_messages(Page& page, const std::vector<EndedReading>& ended) {
  page.add_each(ended,
                [](Text& text, const EndedReading& row) {
                  text.label("vhost", row.vhost).label("group", std::to_string(row.group.value));
                },
                {{{"warren_vhost_messages_ended_with_queues_total", Type::counter,
                   "Messages that were in queues when these were deleted; absent while 0"},
                  number<&EndedReading::messages>}});
}

// A kind without losses has one sample of 0, as in age_families.cpp.
// The later kinds have no number of messages.
constexpr std::size_t counted_losses = std::to_underlying(LossKind::transient_queue_ended);

void write_worst_losses(Text& text, LossKind kind, const std::vector<inspect::QueueLoss>& losses) {
  std::vector<const inspect::QueueLoss*> worst;
  for (const inspect::QueueLoss& loss : losses)
    if (loss.kind == kind) worst.push_back(&loss);
  std::ranges::sort(worst, [](const auto* a, const auto* b) { return a->messages > b->messages; });
  const inspect::QueueLoss none;
  worst.resize(std::clamp<std::size_t>(worst.size(), 1, max_named_queues), &none);
  for (const inspect::QueueLoss* loss : worst)
    text.label("finding", inspect::name_of(kind))
        .label("vhost", loss->vhost)
        .label("queue", loss->queue)
        .sample(static_cast<double>(loss->messages));
}

void add_losses(Page& page, const LedgerReadings& readings) {
  page.add_samples({"warren_messages_lost_total", Type::counter,
                    "Losses that nobody configured, in the queues that this node has led"},
                   [&readings](Text& text) {
                     for (std::size_t i = 0; i < counted_losses; ++i)
                       if (const auto kind = static_cast<LossKind>(i);
                           kind != LossKind::dead_letters_waiting)
                         text.label("finding", inspect::name_of(kind))
                             .sample(static_cast<double>(readings.lost[kind]));
                   });
  page.add_rows({"warren_loss_finding_messages", Type::gauge,
                 "Messages that a current finding about losses names, for its ten worst queues"},
                counted_losses, [&readings](Text& text, std::size_t kind) {
                  write_worst_losses(text, static_cast<LossKind>(kind), readings.losses);
                });
}

}  // namespace

// A sum over the node's queues would fall whenever one is deleted or gets another leader.
void add_ledger_families(Page& page, const Readings& readings) {
  if (page.begin_totals()) add_losses(page, readings.ledgers);
  if (!page.begin_family("queue_ledger") || !page.scrape().lists_objects()) return;
  add_ledgers(page, readings.ledgers.queues);
  add_ended_messages(page, readings.ledgers.ended);
}

}  // namespace warren::prometheus
