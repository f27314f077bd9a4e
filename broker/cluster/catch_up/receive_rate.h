// The rate at which a node receives replicas while clients are active. Pure.
#pragma once

#include <cstdint>

#include "broker/base/ids.h"
#include "broker/catalog/parameter_book.h"
#include "broker/catalog/roster.h"

namespace warren::cluster {

// Bytes per second: the operator's rate, or else one that copies the node's groups in four hours.
// The catalog has their sizes, so an empty node knows them before it has received anything.
std::uint64_t receive_rate(const catalog::ParameterBook& parameters, const catalog::Roster& roster,
                           NodeId node);

}  // namespace warren::cluster
