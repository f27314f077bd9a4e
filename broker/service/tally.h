// Tally: decides whether a publish was accepted, from the votes of all groups that it went to.
// Owned by the sender; pure: its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include "broker/service/fifo.h"
#include "broker/service/message.h"

namespace warren::service {

class Tally {
 public:
  enum class Vote : std::uint8_t {
    yes,
    no,      // one is enough
    abstain  // the group knows nothing of it; refused if all say so
  };

  // Without this call a publish gets one vote. REQUIRES: tags rise.
  void expect(PublishTag tag, std::size_t votes);
  // With the last vote: was it accepted?
  std::optional<bool> count(PublishTag tag, Vote vote);
  void rest() { open_.shrink_to_fit(); }

 private:
  struct Open {
    PublishTag tag = 0;
    std::uint32_t missing = 0;
    bool yes = false, no = false;
  };
  Fifo<Open> open_;  // by tag
};

}  // namespace warren::service
