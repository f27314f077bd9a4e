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
#include "broker/shovel/transfer_request.h"

namespace warren::shovel {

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

  // Call before open(). A pool's connections always ask. See Channel::has_native_frames().
  void ask_for_native_frames() { wants_native_frames_ = true; }
  // Call before open(). An AMQP 1.0 source then needs no second link for a filter. Detaching the
  // first one would delete an auto-delete queue.
  void set_attaches_on_subscribe(bool value) { attaches_on_subscribe_ = value; }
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
  // Makes transfer() fail instead of waiting for confirms.
  void close_destination(const std::string& reason) {
    if (destination_) destination_->close(reason);
  }
  bool is_stopping() const { return status_.is_stopping; }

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
  // Messages that are published, but not yet ready to be acknowledged.
  std::size_t pending() const { return status_.pending; }
  // The source has confirmed the consumer of the current transfer, and it is not being cancelled.
  bool is_consuming() const { return status_.is_consuming; }
  // The destination has not said which queues refused the messages that wait for a retry.
  bool retries_duplicate() const { return status_.retries_duplicate; }

 private:
  void replace_end(Side side, const std::string& name);
  void note_closed_connections();
  asio::awaitable<Outcome<>> open_destination(Uri to, std::string name);

  std::shared_ptr<AsyncEvent> event_;
  std::shared_ptr<Allowance> allowance_;
  const ConnectInProcess connect_in_process_;
  const LinkAddresses addresses_;
  const std::shared_ptr<ConnectionPool> pool_;
  std::unique_ptr<TransferEnd> source_, destination_;
  TransferStatus status_;
  bool wants_native_frames_ = false, attaches_on_subscribe_ = false;
  // The last channel of that side may have made the broker close its connection.
  bool isolates_source_ = false, isolates_destination_ = false;
};

// The result of a passive queue.declare. If the broker refuses it, the channel is reopened.
struct QueueStatus {
  std::uint64_t messages = 0, consumers = 0;
  std::uint16_t refusal = 0;  // the reply code: 404, 403 or 405; 0 on success
  std::string reason;
};
asio::awaitable<Outcome<QueueStatus>> inspect_queue(Channel& channel, std::string queue);

}  // namespace warren::shovel
