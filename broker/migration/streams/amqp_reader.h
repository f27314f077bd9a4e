// Reads a stream over AMQP 0-9-1 or AMQP 1.0, for a source that offers nothing better.
#pragma once

#include <functional>

#include "broker/migration/addressing.h"
#include "broker/migration/streams/stream_ends.h"
#include "broker/shovel/transfer_engine.h"

namespace warren::migration {

struct AmqpRead {
  shovel::TransferEnd* link = nullptr;    // in place of the engine's own source
  std::function<void(Message&)> prepare;  // gives a delivery the form in which it is stored
  bool notes_gaps = false;                // see StreamPosition::gap_end
};

// Adds the messages from the job's position on to `sink`, until the source is drained or the engine
// is stopped. They get the current time. The source's errors begin with "the source: ". `job` and
// `sink` must outlive the coroutine.
boost::asio::awaitable<Outcome<>> read_over_amqp(shovel::TransferEngine& engine, AmqpRead how,
                                                 StreamJob& job, StreamSink& sink);

}  // namespace warren::migration
