#include "broker/queue/dispatch/link_status.h"

#include <algorithm>
#include <cstdint>

#include "broker/queue/dispatch/dispatch_context.h"
#include "broker/queue/stream/committed_rows.h"

namespace warren::queue {

namespace {

// An upper bound: messages that a filter has yet to reject are included.
std::uint64_t available_to(const DispatchContext& context, const DispatchQueue& queue,
                           const ConsumerState& state) {
  const QueueRecord* record = context.machine.find(queue.id);
  if (record == nullptr || !queue.consumers.may_be_served(state)) return 0;
  if (state.selection && state.selection->rest == Rest::end) return 0;
  if (is_all_held_back(queue, *record) && !queue.order->owners.has_parked(state)) return 0;
  if (!state.cursor) return context.queues.counts(queue.id).ready;
  if (state.cursor->at_end) return 0;
  const Ordinal end = record->messages.next(LevelNumber());
  return end.value - std::min(end, std::max(state.cursor->next(), record->stream->first())).value;
}

// Only the consumer's node knows its position and its credit, so it gets the stream's end.
std::optional<LinkStatus> status_of_puller(const DispatchQueue& queue, const QueueRecord& record,
                                           const ConsumerState& state, bool drain) {
  if (record.settings->is_paused()) return LinkStatus{.at_end = true};
  if (drain && queue.stopped()) return std::nullopt;
  if (!queue.consumers.may_be_served(state)) return LinkStatus{.at_end = !queue.stopped()};
  const auto last = last_committed_row(record);
  return LinkStatus{.end = last ? last->end() : Ordinal()};
}

}  // namespace

std::optional<LinkStatus> link_status_of(const DispatchContext& context, const DispatchQueue& queue,
                                         const ConsumerState& state, bool drain) {
  if (const QueueRecord* stream = state.cursor ? context.machine.find(queue.id) : nullptr;
      stream != nullptr && (state.cursor->pulls || stream->uses_log()))
    return status_of_puller(queue, *stream, state, drain);
  LinkStatus status;
  status.available = available_to(context, queue, state);
  // A stream's handouts are filtered later, so only the numbered ones are certain to be sent.
  status.delivered = state.cursor ? state.cursor->delivered : state.consumer.delivered;
  // A drain must not wait for an operator to resume the queue.
  if (const QueueRecord* record = context.machine.find(queue.id);
      record != nullptr && record->settings->is_paused()) {
    status.available = 0;
    status.at_end = true;
    return status;
  }
  // A single active consumer's cursor may still move back to the shared offset.
  const bool may_seek =
      state.cursor && !state.cursor->at_end && queue.consumers.may_be_served(state);
  const bool is_paused = queue.stopped() || queue.settling.blocks_delivery();
  status.at_end = status.available == 0 && !is_paused && !may_seek;
  if (drain && !status.at_end && state.consumer.has_link_credit()) return std::nullopt;
  return status;
}

}  // namespace warren::queue
