// A Producer and a Consumer that speak MQTT 5. A queue's name is their topic. They live on the
// run's thread.
#pragma once

#include <cstdint>
#include <memory>

#include "broker/perf/consumer.h"
#include "broker/perf/producer.h"

namespace warren::perf {

std::unique_ptr<Producer> make_mqtt_producer(boost::asio::io_context& io, const Options& options,
                                             Tally& tally, Schedule schedule, std::uint64_t limit);
// `index` is part of its client id, so that a later run can resume its session.
std::unique_ptr<Consumer> make_mqtt_consumer(boost::asio::io_context& io, const Options& options,
                                             Tally& tally, std::uint32_t index);
// Ends the consumers' persistent sessions. It blocks, and stops at the first failure.
void delete_mqtt_sessions(boost::asio::io_context& io, const Options& options);

}  // namespace warren::perf
