#include "broker/queue/stream/stream_aborts.h"

#include <vector>

namespace warren::queue {

namespace {

constexpr int abort_steps_per_entry = 4;

}  // namespace

// The oldest abort comes first, because it holds the stable offset. Retention may have dropped any
// of its rows.
void StreamAborts::step(QueueRecord& record, EntryIndex entry, Effects& effects) {
  if (record.transactions->aborts().empty()) return;
  const auto [transaction, left] = *record.transactions->aborts().begin();
  std::vector<log::RowChange> changes;
  Ordinal reached = left.end;
  std::uint64_t visited = 0;
  if (const log::Index* index = record.messages.log())
    index->for_each(left.first, [&](log::Row row) {
      if (row.transaction == transaction) {
        row.kind = log::RowKind::aborted;
        changes.push_back({row.offset, row});
      }
      if (++visited == pages_.page_rows()) reached = row.end();
      return row.end() < reached;
    });
  if (!changes.empty()) record.messages.replace_in_log(changes, entry);
  record.transactions.edit().advance_abort(reached);
  if (reached >= left.end) effects.grown.push_back(record.id);
  queues_.mark_changed(record.id);
  update(record);
}

void StreamAborts::resume(EntryIndex entry, Effects& effects) {
  for (int steps = 0; steps < abort_steps_per_entry && has_work(); ++steps)
    step(*queues_.find(*streams_.begin()), entry, effects);
}

void StreamAborts::update(const QueueRecord& record) {
  if (record.transactions->aborts().empty())
    streams_.erase(record.id);
  else
    streams_.insert(record.id);
}

}  // namespace warren::queue
