// Decides which federation links need attention, for find_problems() and for the metrics. One fault
// usually affects all links of an upstream, so they are reported together. Pure: any thread.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "broker/inspect/link_rows.h"

namespace warren::inspect {

// The links of one upstream that have the same kind of problem.
struct AffectedLinks {
  FederationLink worst;  // the one with the largest backlog
  std::uint64_t count = 0, backlog = 0;
};

// In each list, the worst upstream comes first.
struct LinkFindings {
  std::vector<AffectedLinks> down, behind, paused;
};

// A link is behind if at least `max_backlog` messages wait for it. With 0, none is.
LinkFindings examine_links(std::span<const FederationLink> links, std::uint64_t now_ms,
                           std::uint64_t max_backlog);

struct Problem;
void add_link_problems(const LinkFindings& findings, std::vector<Problem>& problems);

}  // namespace warren::inspect
