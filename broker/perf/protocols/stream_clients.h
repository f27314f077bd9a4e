// A Producer and a Consumer that speak RabbitMQ's stream protocol, to streams that exist. They live
// on the run's thread.
#pragma once

#include <cstdint>
#include <memory>

#include "broker/perf/consumer.h"
#include "broker/perf/producer.h"

namespace warren::perf {

std::unique_ptr<Producer> make_stream_producer(boost::asio::io_context& io, const Options& options,
                                               Tally& tally, Schedule schedule,
                                               std::uint64_t limit);
std::unique_ptr<Consumer> make_stream_consumer(boost::asio::io_context& io, const Options& options,
                                               Tally& tally);

}  // namespace warren::perf
