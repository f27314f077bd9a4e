// Whether a consumer may get another message: its prefetch count (basic.qos), its link credit, and
// the limits on the bytes in flight to it and to its session (DispatcherConfig). Pure functions.
#pragma once

#include <cstdint>

#include "broker/queue/dispatch/dispatcher_config.h"

namespace warren::queue {

struct ConsumerState;

// What is in flight to all consumers of one session.
struct SessionFlow {
  std::uint64_t bytes = 0;
  std::uint8_t pressure = 0;  // 0: none, 1: smaller windows, 2: one message at a time
};

// The pressure for the flow's current size. It has hysteresis, so that it changes seldom.
std::uint8_t wanted_pressure(const SessionFlow& flow, const DispatcherConfig& config);

// The bytes that may be in flight to one consumer at that pressure.
std::uint64_t window_bytes(std::uint8_t pressure, const DispatcherConfig& config);

// True if the limits allow one more message. A message larger than the byte window passes alone.
bool has_window(const ConsumerState& state, const DispatcherConfig& config);
// Like has_window(), but false at the end of a stream or while the consumer's filter waits. A
// consumer that pulls has credit while it waits for a permit.
bool has_credit(const ConsumerState& state, const DispatcherConfig& config);

}  // namespace warren::queue
