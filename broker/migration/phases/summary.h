// The end of a migration: it prints the ledger, and decides whether that is a success.
#pragma once

#include "broker/migration/phases/components.h"

namespace warren::migration {

// `done` is the result of the phases. Calls block.
Outcome<Completion> summarize(Components& parts, const Outcome<>& done);

}  // namespace warren::migration
