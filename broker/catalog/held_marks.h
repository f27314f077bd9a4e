// The marks by which a node records that it holds confirmed messages for the transient queues of an
// unreachable node. They are internal parameters. If the holder's incarnation ends, the catalog
// deletes the marked queues. Pure. docs/internals/decisions/0019-hosts-out-of-reach.md.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/catalog/level_6.h"
#include "broker/catalog/levels.h"
#include "broker/catalog/parameter_book.h"

namespace warren::catalog {

constexpr Level held_marks_level = level_6;

struct HeldMark {
  NodeId holder, host;
  std::vector<QueueId> queues;
};

// `number` tells apart the marks of one holder for one incarnation of the host.
std::string held_mark_name(NodeId holder, SessionId host, std::uint64_t number);
std::string held_mark_value(std::span<const QueueId> queues);
// Returns nothing if the parameter is not such a mark.
std::optional<HeldMark> held_mark_of(const ParameterInfo& parameter);

}  // namespace warren::catalog
