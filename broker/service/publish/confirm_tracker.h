// ConfirmTracker: decides whether a publish was accepted, from the votes of all groups that it went
// to. Owned by the sender; pure: its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include "broker/base/fifo.h"
#include "broker/service/message.h"

namespace warren::service {

class ConfirmTracker {
 public:
  // The highest vote decides.
  enum class Vote : std::uint8_t {
    abstain,  // the group does not know the message; refused if all abstain
    gone,     // the destination does not exist
    yes,
    unknown,
    no
  };

  // Without this call a publish gets one vote. `is_routed` is false if only hidden queues vote.
  // REQUIRES: tags rise.
  void expect(PublishTag tag, std::size_t votes, bool is_routed = true);
  // Returns the result once the last vote is in.
  std::optional<PublishResult> count(PublishTag tag, Vote vote);
  void rest() { open_.shrink_to_fit(); }

 private:
  struct Open {
    PublishTag tag = 0;
    std::uint32_t missing = 0;
    bool is_routed = true;
    Vote highest = Vote::abstain;
  };
  Fifo<Open> open_;  // by tag
};

}  // namespace warren::service
