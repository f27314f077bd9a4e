// StreamTasks: copies the new records of a stream that is read over AMQP, and saves its position.
// One thread.
#pragma once

#include "broker/migration/transfer/message_preparer.h"

namespace warren::migration {

class StreamTasks {
 public:
  // Both arguments must outlive this.
  StreamTasks(TransferState& state, MessagePreparer& preparer)
      : state_(state), preparer_(preparer) {}

  asio::awaitable<Outcome<TransferResult>> copy_with_offsets(Worker& worker, const Task& task,
                                                             StreamCopy& copy);
  // Publishes them like the messages of a queue.
  asio::awaitable<Outcome<TransferResult>> copy(TransferEngine& engine, const Task& task,
                                                TransferRequest request);

 private:
  asio::awaitable<Outcome<>> verify_copy(TransferEngine& engine, shovel::TransferEnd* source,
                                         const Task& task, StreamPosition position);

  TransferState& state_;
  MessagePreparer& preparer_;
};

}  // namespace warren::migration
