// StreamReaders: serves the consumers of stream queues, each at its own offset, and stores the
// offsets of tracked consumers. Nothing is requeued or redelivered, so there are no checkouts and
// no marks: a consumer's node knows its position and sends it with its claim. A consumer that pulls
// gets permits instead of messages. Owned by a Dispatcher; pure.
// docs/internals/decisions/0011-streams.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/base/result.h"
#include "broker/queue/delivery.h"
#include "broker/queue/dispatch/consumers.h"
#include "broker/queue/handout.h"
#include "broker/queue/recovery/touch_bits.h"
#include "broker/queue/state/queue_record.h"
#include "broker/queue/stream/stream_reading.h"

namespace warren::queue {

struct DispatchContext;
struct DispatchQueue;

class StreamReaders {
  struct Offset {
    Ordinal next;
    bool unsaved = false;
    Seniority reset_at{};  // acknowledgements of older consumers are ignored
    OffsetKind kind = OffsetKind::requested;
  };

 public:
  class PerQueue {
    friend class StreamReaders;
    std::map<std::string, Offset, std::less<>> offsets_;          // newer than those of the record
    std::uint64_t resets_ = 0;                                    // the last ResetAsked::number
    std::optional<std::pair<SessionId, ConsumerNumber>> active_;  // the single active consumer
  };

  StreamReaders(DispatchContext& context, TouchBits& touches)
      : context_(context), touches_(touches) {}

  // --- For the host.
  // The consumer has acknowledged that many messages in total, and everything below `through`.
  void acknowledge(SessionId session, ConsumerNumber number, std::uint64_t acknowledged,
                   Ordinal through);
  // The node of a consumer that pulls has delivered that many messages in total.
  void note_delivered(SessionId session, ConsumerNumber number, std::uint64_t delivered);
  // The consumer pulls from now on, and asks to deliver `messages` behind its claim. Returns a
  // refusal, or nothing if a later poll answers. Without messages, it waits until it may read.
  std::optional<PullPermit> request_permit(SessionId session, ConsumerNumber number,
                                           StreamClaim claim, std::uint64_t messages);
  // An acknowledgement that arrives after its consumer was cancelled.
  void acknowledge_late(const Consumer& consumer, Ordinal through);
  // Numbers the consumer's next delivery, so that its node can detect gaps. 0 if it is gone.
  std::uint64_t number_delivery(SessionId session, ConsumerNumber number);
  // A handout is not delivered, because it does not match or is gone. Now and then returns a notice
  // of progress, which must be sent after the earlier deliveries.
  std::optional<ReadOn> pass_over(SessionId session, ConsumerNumber number, Ordinal offset);
  // Null if the consumer is gone or does not read a stream. Valid until it is removed.
  const Consumer* consumer_of(SessionId session, ConsumerNumber number) const;
  // The stored offsets, in order of tags. REQUIRES: record.stream.
  ReaderOffsets offsets(const QueueRecord& record) const;
  // Sets a stored offset, clamped to the stream. Fails with 406 while a consumer uses the offset,
  // or if a tag is missing, or is given for a single active consumer. REQUIRES: record.stream.
  // With `is_recorded`, which needs feature level 5, later leaders also know of the reset.
  Result<ResetAsked> reset(const QueueRecord& record, const OffsetReset& wanted,
                           bool is_recorded = false);

  // --- For the dispatcher.
  // True if the consumer's stored offset was reset after it was registered.
  bool precedes_reset(const DispatchQueue& queue, const Consumer& consumer) const;
  // Positions a new consumer, if its queue is a stream. resume() overrides the position.
  void start(DispatchQueue& queue, ConsumerState& state);
  // Stores where a tracked consumer starts, so that its successor cannot start elsewhere.
  void store_start(DispatchQueue& queue, const ConsumerState& state);
  void resume(DispatchQueue& queue, ConsumerState& state, const StreamClaim& claim);
  // Returns the number of handouts and permits.
  std::size_t serve(DispatchQueue& queue, const QueueRecord& record, std::size_t limit, Poll& out);
  // Requests that the queue's changed offsets are committed.
  void save_offsets(DispatchQueue& queue);

  std::optional<BootTime> next_deadline() const { return save_at_; }
  void tick();
  void clear();

 private:
  std::pair<DispatchQueue*, ConsumerState*> find(SessionId session, ConsumerNumber number) const;
  static std::optional<Ordinal> stored_offset(const DispatchQueue& queue, const QueueRecord& record,
                                              std::string_view name);
  void advance_offset(DispatchQueue& queue, const QueueRecord& record, const Consumer& consumer,
                      Ordinal next);
  static void forget_committed(DispatchQueue& queue, const QueueRecord& record);
  void take_over(DispatchQueue& queue, const QueueRecord& record, ConsumerState& state);
  PullPermit permit(DispatchQueue& queue, const QueueRecord& record, ConsumerState& state);

  DispatchContext& context_;
  TouchBits& touches_;
  std::set<QueueId> unsaved_;  // streams with offsets that are not requested yet
  std::optional<BootTime> save_at_;
};

}  // namespace warren::queue
