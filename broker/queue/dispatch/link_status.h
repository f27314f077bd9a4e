// Decides when a drain is complete for a consumer with link credit, and how many messages are
// available to it. Pure. docs/internals/design.md §4.
#pragma once

#include <optional>

#include "broker/queue/delivery.h"

namespace warren::queue {

struct ConsumerState;
struct DispatchContext;
struct DispatchQueue;

// With `drain`, returns nothing while the consumer has credit and the queue may still have a
// message for it: during the attach grace, a commit, a filter's scan, or a full byte window.
std::optional<LinkStatus> link_status_of(const DispatchContext& context, const DispatchQueue& queue,
                                         const ConsumerState& state, bool drain);

}  // namespace warren::queue
