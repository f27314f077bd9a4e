// TransferEngine: transfers messages from a source connection to a destination connection. It keeps
// their order, acknowledges each only after its confirm, and has at most one window in flight. Used
// by shovels, federation links and migration. One thread, one coroutine at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/shovel/channel.h"

namespace warren::shovel {

// When a message is acknowledged to the source. In every mode the source has a prefetch limit, and
// a refused message is retried for as long as the transfer lasts.
enum class AckMode : std::uint8_t {
  on_confirm,  // after the destination has confirmed it
  on_publish,  // after it was written to the destination
  no_ack       // before it is written to the destination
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
  std::optional<std::uint64_t> limit;  // a number of messages, at least 1
  // Also end when the source is drained; see DrainDetector.
  bool until_drained = false;
  bool has_other_consumers = false;
  // Use basic.get, because cancelling a consumer deletes an auto-delete queue. REQUIRES: a limit.
  bool by_get = false;
  // Publish nothing until `limit` messages have arrived, the source is drained or memory is short.
  // A source that fails before then causes no duplicates.
  bool waits_for_all = false;
  bool consumes_despite_stop = false;
  bool mandatory = false;
  // A message may be routed to several queues. Unless the destination reports which of them refused
  // it (amqp_codec/retry_frames.h), a retry duplicates it in the others.
  bool may_fan_out = false;
  // How long to retry messages that the destination refuses. Empty means forever.
  std::optional<Clock::duration> retry_timeout;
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
  // Optional. Gets the number of ready messages in the source queue, at the start and then every
  // five seconds, also without a consumer. REQUIRES: an AMQP 0-9-1 source, and no limit.
  std::function<void(std::uint64_t)> on_backlog;
  // Optional. Called with true when the destination has nacked messages, which then wait for a
  // retry. Called with false when it has accepted all that it had nacked or lost.
  std::function<void(bool)> on_full;
  // Optional. Replaces the destination connection after it failed for the given reason. The engine
  // keeps the messages meanwhile, because requeueing them would count against their delivery limit.
  std::function<asio::awaitable<Outcome<>>(std::string)> reconnect;
};

// `deferred`: TransferRequest::address returned false. `refused`: the destination still refused
// messages when the retry timeout expired or a stop was requested.
enum class TransferResult : std::uint8_t { done, deferred, refused };

// An end with an address uses AMQP 1.0. Such a source supports neither `until_drained` nor
// `by_get`.
struct LinkAddresses {
  std::optional<std::string> source, destination;
};

class TransferEngine {
 public:
  // `connect_in_process` is needed for URIs without a host.
  TransferEngine(const asio::any_io_executor& executor, std::shared_ptr<Budget> budget,
                 ConnectInProcess connect_in_process = nullptr, LinkAddresses addresses = {});
  // Both ends are AMQP 0-9-1 channels on the pool's connections. Keep the engine across reconnects:
  // it remembers whether its request has made the broker close a shared connection, and whether it
  // has lost its source while it was stalled. It then limits the harm of the next attempt.
  TransferEngine(const asio::any_io_executor& executor, std::shared_ptr<Budget> budget,
                 std::shared_ptr<ConnectionPool> pool);
  ~TransferEngine() { abort(); }
  TransferEngine(const TransferEngine&) = delete;
  TransferEngine& operator=(const TransferEngine&) = delete;

  // Call before open(). See Channel::has_native_frames().
  void ask_for_native_frames() { wants_native_frames_ = true; }
  // Opens each connection that is not open. The brokers list the connections under `name`.
  asio::awaitable<Outcome<>> open(Uri from, Uri to, std::string name);
  // Closes the connection to the destination, and opens a new one.
  asio::awaitable<Outcome<>> reopen_destination(Uri to, std::string name);
  // On success the source has processed every acknowledgement, and requeued all other messages.
  // For an AMQP 1.0 source, that holds only after disconnect(). To make it fail from another
  // coroutine without stopping the engine for good, call source_end().close().
  asio::awaitable<Outcome<TransferResult>> transfer(TransferRequest request);
  asio::awaitable<void> disconnect();

  // Makes transfer() stop consuming, and return once the messages that it holds are confirmed.
  void request_stop();
  // Closes both ends, so that every pending call fails immediately. The engine stays stopped.
  void abort();
  bool is_stopping() const { return stopping_; }

  // REQUIRES: open() has succeeded, and disconnect() was not called since.
  TransferEnd& source_end() { return *source_; }
  TransferEnd& destination_end() { return *destination_; }
  // The same. REQUIRES: that end uses AMQP 0-9-1.
  Channel& source();
  Channel& destination();
  AsyncEvent& event() { return *event_; }
  // For the further ends of a TransferRequest.
  const std::shared_ptr<AsyncEvent>& shared_event() const { return event_; }
  const std::shared_ptr<Allowance>& allowance() const { return allowance_; }
  std::size_t pending() const { return pending_; }
  // The source has confirmed the consumer of the current transfer, and it is not being cancelled.
  bool is_consuming() const { return is_consuming_; }
  // The destination has not said which queues refused the messages that wait for a retry.
  bool retries_duplicate() const { return retries_duplicate_; }

 private:
  class Transfer;

  asio::awaitable<Outcome<>> open_destination(Uri to, std::string name);

  std::shared_ptr<AsyncEvent> event_;
  std::shared_ptr<Allowance> allowance_;
  const ConnectInProcess connect_in_process_;
  const LinkAddresses addresses_;
  const std::shared_ptr<ConnectionPool> pool_;
  std::unique_ptr<TransferEnd> source_, destination_;
  std::size_t pending_ = 0;  // published, but not yet ready to be acknowledged
  bool stopping_ = false, wants_native_frames_ = false;
  bool is_consuming_ = false, retries_duplicate_ = false;
};

// The result of a passive queue.declare. If the broker refuses it, the channel is reopened.
struct QueueStatus {
  std::uint64_t messages = 0, consumers = 0;
  std::uint16_t refusal = 0;  // the reply code: 404, 403 or 405; 0 on success
  std::string reason;
};
asio::awaitable<Outcome<QueueStatus>> inspect_queue(Channel& channel, std::string queue);

}  // namespace warren::shovel
