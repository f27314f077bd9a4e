// The rows of federation links, from their definitions and their status. Pure: any thread.
#pragma once

#include <string>

#include "broker/federation/link_spec.h"
#include "broker/federation/link_status.h"
#include "broker/inspect/link_rows.h"

namespace warren {

// If the upstream is paused or unusable, or all links are paused, the row says that instead of the
// status.
inspect::FederationLink link_row(const federation::LinkSpec& spec, std::string node,
                                 federation::LinkStatus status, bool are_all_paused);

}  // namespace warren
