// The findings about losses that nobody configured. The log has the same texts. Pure: any thread.
#pragma once

#include <string_view>

#include "broker/inspect/ledger/queue_loss.h"
#include "broker/inspect/problems.h"

namespace warren::inspect {

// The kind of its finding.
std::string_view name_of(LossKind kind);
Problem problem_of_loss(const QueueLoss& loss);

}  // namespace warren::inspect
