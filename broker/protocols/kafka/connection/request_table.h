// The table that joins each request of codec/request_list.h to its handler. Immutable: any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "broker/protocols/kafka/call.h"

namespace warren::kafka {

// A request that names more topics and groups closes its connection. A name of a few bytes costs
// its handler a permission check, and several hundred bytes.
inline constexpr std::size_t max_requested_names = 50'000;

struct RequestType {
  Api api;
  // Returns null if the request is malformed. Otherwise its memory is charged.
  std::shared_ptr<CallState> (*decode)(ConnectionContext&, const RequestFrame&);
  // REQUIRES: the call comes from decode().
  void (*serve)(const std::shared_ptr<CallState>&);
};

// Ordered by key.
std::span<const RequestType> request_types();
// Returns null if the request is not served.
const RequestType* find_request_type(std::int16_t key);

}  // namespace warren::kafka
