// NamesakeWatch: looks for unread messages in the upstream queues that a link has left to other
// clusters of the same name. Such a cluster may be down, or may have been replaced by this one, and
// only an operator knows which. A link has one for each connection attempt. One thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "broker/federation/exchange/command_channel.h"
#include "broker/federation/exchange/upstream_names.h"
#include "broker/shovel/async_event.h"

namespace warren::federation {

class NamesakeWatch {
 public:
  // `unread`: the last result of an earlier watch. It keeps `rest` between two looks at a queue.
  NamesakeWatch(const UpstreamNames& own, std::string unread, std::chrono::milliseconds rest);

  // Looks at the next few queues. One that the upstream does not show counts as read.
  CommandChannel::Pending<> check(CommandChannel& commands);
  // The first queue that has messages and no consumer, or an empty string.
  std::string unread_queue() const { return unread_.empty() ? "" : *unread_.begin(); }

 private:
  std::vector<std::string> queues_;
  std::set<std::string> unread_;
  const std::chrono::milliseconds rest_;
  std::size_t next_ = 0;
  shovel::Clock::time_point next_round_;
};

}  // namespace warren::federation
