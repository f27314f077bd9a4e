// The request that a TransferEngine runs, and its result. Plain values and callbacks. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "broker/shovel/transfer_end.h"

namespace warren::shovel {

// When a message is acknowledged to the source. In every mode the source has a prefetch limit, and
// a refused message is retried for as long as the transfer lasts.
enum class AckMode : std::uint8_t {
  on_confirm,  // after the destination has confirmed it
  on_publish,  // after it was written to the destination
  no_ack       // before it is written to the destination
};

// Saves the messages that the source might drop if they were requeued. However a transfer ends, it
// first offers each message that the source has sent and the destination has not confirmed.
class Rescue {
 public:
  virtual ~Rescue() = default;

  // Call before save() for a message that TransferRequest::takes has not seen.
  virtual void examine(Message& message, bool has_source_failed) = 0;
  // Returns false if the message may be requeued.
  virtual bool save(const Message& message) = 0;
  // Returns whether the saved messages are durable. It is repeated until they are, and they are
  // then acknowledged to the source.
  virtual bool sync() = 0;
  // It has no memory for further messages until sync() succeeds.
  virtual bool is_full() const = 0;
};

// Which messages of one queue to transfer, and how.
struct TransferRequest {
  TransferEnd* source = nullptr;  // an open one in place of the engine's own
  std::string queue;
  amqp::FieldTable arguments;  // for basic.consume
  std::string consumer_tag;    // if empty, the source chooses one
  std::uint16_t window = 1000;
  // The other modes REQUIRE: no limit, and neither `takes` nor `save_position`.
  AckMode ack_mode = AckMode::on_confirm;
  // Optional. The engine has a consumer only while this returns true, and still transfers what it
  // has received, in order. It is called at each wake-up, so notify TransferEngine::event() when
  // the answer changes. REQUIRES: an AMQP 0-9-1 source, and no limit.
  std::function<bool()> has_demand;
  // Cancelling the last consumer may delete the queue. Without demand, the engine then holds back
  // what it receives, and cancels only if there is another consumer. It never changes its prefetch.
  // REQUIRES: `has_demand` and `on_backlog`.
  bool may_be_auto_delete = false;
  std::optional<std::uint64_t> limit;  // a number of messages, at least 1
  // Also end when the source is drained; see DrainDetector.
  bool until_drained = false;
  bool has_other_consumers = false;
  // Use basic.get, because cancelling a consumer deletes an auto-delete queue. REQUIRES: a limit.
  bool by_get = false;
  // Publish nothing until `limit` messages have arrived, the source is drained or memory is short.
  // A source that fails before then causes no duplicates.
  bool waits_for_all = false;
  // Optional. With it, the engine never cancels a consumer that has deliveries in flight, so a stop
  // only ends the credit. REQUIRES: `until_drained`, and neither `reconnect` nor `save_position`.
  Rescue* rescue = nullptr;
  // Optional. Once it returns true, the source gets no more credit. REQUIRES: `rescue`, or else
  // `has_demand`. It is then called only without a consumer and messages, and ends the transfer.
  std::function<bool()> has_enough;
  bool mandatory = false;
  // A message may be routed to several queues. Unless the destination reports which of them refused
  // it (amqp_codec/retry_frames.h), a retry duplicates it in the others.
  bool may_fan_out = false;
  // Optional. Gets how long the destination has been refusing messages, and returns true to end the
  // transfer. Without it they are retried forever.
  std::function<bool(Clock::duration)> gives_up;
  // Optional, and the first to get each message. Returning false leaves only this one at the
  // source, which requeues it when the transfer ends. That REQUIRES: a limit of at most `window`.
  std::function<bool(Message&)> takes;
  // Optional, and both or none. Selects the messages that go to a second destination connection,
  // which is opened when the first one needs it. The order is kept across both.
  std::function<bool(const Message&)> needs_second_destination;
  std::function<asio::awaitable<Outcome<TransferEnd*>>()> open_second_destination;
  // Prepares a message for publishing. Returning false leaves it and all later ones at the source.
  std::function<bool(Message&)> address;
  // In place of `address`. Prepares a message for publishing, and is called once for each, in
  // order. Returning false skips the message: it is acknowledged in its turn, but is neither
  // published nor counted by `on_transferred`. REQUIRES: no limit.
  std::function<bool(Message&)> forwards;
  // Optional. Called when all messages up to this one are confirmed, before they are acknowledged.
  std::function<Outcome<>(const Message&)> save_position;
  std::function<void(std::uint64_t)> on_transferred;  // the number of newly transferred messages
  // Optional. Follows `on_transferred`, unless an earlier message is still unconfirmed.
  std::function<void(std::uint64_t)> on_confirmed_in_order;
  // Optional. Gets the number of ready messages in the source queue, at the start and then every
  // five seconds, also without a consumer. REQUIRES: an AMQP 0-9-1 source, and no limit.
  std::function<void(std::uint64_t)> on_backlog;
  // Optional. Called with true when the destination has nacked messages, which then wait for a
  // retry. Called with false when it has accepted all that it had nacked or lost.
  std::function<void(bool)> on_full;
  // Optional. Replaces the destination connection after it failed for the given reason. The engine
  // keeps the messages meanwhile, because requeueing them would count against their delivery limit.
  std::function<asio::awaitable<Outcome<>>(std::string)> reconnect;
  // Optional. Called when the source has accepted the consumer. REQUIRES: an engine without a pool,
  // and neither `has_demand` nor `by_get`.
  std::function<void()> on_subscribed;
};

// `deferred`: TransferRequest::address returned false. `refused`: the destination still refused
// messages when TransferRequest::gives_up returned true or a stop was requested.
enum class TransferResult : std::uint8_t { done, deferred, refused };

// Shared by an engine and its current transfer.
struct TransferStatus {
  std::size_t pending = 0;  // published, but not yet ready to be acknowledged
  bool is_stopping = false, is_consuming = false, retries_duplicate = false;
  // A broker ends a consumer that holds messages for too long, and counts a delivery of each. The
  // next consumer on a shared connection then takes only one, until the destination accepts that.
  bool has_lost_source_while_stalled = false;
};

}  // namespace warren::shovel
