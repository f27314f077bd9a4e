// Change: what the classes of a group need while one command is applied to them. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "broker/base/ids.h"

namespace warren::kafka {

// Records which connection last wrote an offset or a member, and when.
struct Write {
  std::uint64_t writer = 0;
  std::uint64_t number = 0;

  static void fields(auto& self, auto& io) { io(self.writer, self.number); }
};

struct Change {
  Stamp now;
  // The last number that the Raft group has given to a group, a member, a timer or a Write.
  std::uint64_t& counter;
  std::uint64_t writer = 0;  // identifies the sender's connection in the cluster
  std::uint64_t seen = 0;
  bool checks_new_instance = false;
  std::size_t room_bytes = 0;  // by which the group may grow
  // Receives the numbers of the members whose session timeouts start again.
  std::vector<std::uint64_t> renewed{};

  std::uint64_t next_number() { return ++counter; }
  Write write() { return {writer, next_number()}; }
  // The commands of one connection are applied in order. A command of another connection may have
  // been delayed for any time, so it must show that its client was still waiting after that write.
  bool may_replace(const Write& earlier) const {
    return earlier.writer == writer || earlier.number <= seen;
  }
};

}  // namespace warren::kafka
