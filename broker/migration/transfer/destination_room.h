// DestinationRoom: tells whether the destination would accept messages, before they are taken from
// the source. If a broker does not answer, it assumes that there is room, and the transfer finds
// out. Calls block.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "broker/migration/addressing.h"
#include "broker/migration/api.h"

namespace warren::migration {

class DestinationRoom {
 public:
  // Both APIs must outlive this.
  DestinationRoom(const Api& source, const Api& destination)
      : source_(source), destination_(destination) {}

  // These two keep their answer for a second, or longer if it was slow, or until on_refusal().
  bool has_alarm();
  bool is_storage_full(const std::string& vhost);
  void on_refusal() { answers_.clear(); }

  // About how many more messages fit into a queue that has `ready` ones at the destination.
  // `wanted` ones wait at the source. REQUIRES: the queue has a capacity.
  std::uint64_t free_places(const Queue& queue, std::uint64_t ready, std::uint64_t wanted) const;

 private:
  struct Answer {
    json::value body;
    std::chrono::steady_clock::time_point valid_until;
  };

  const json::value& ask(const std::string& path);

  const Api& source_;
  const Api& destination_;
  std::map<std::string, Answer> answers_;  // by path
};

}  // namespace warren::migration
