// The findings about the continuous archive, and about a cluster that was restored from one. Pure:
// any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/archive/status.h"
#include "broker/catalog/snapshot.h"
#include "broker/inspect/problems.h"

namespace warren::http {

void add_archive_problems(const archive::Status& status, std::uint64_t now_ms,
                          std::vector<inspect::Problem>& problems);
void add_paused_links(const catalog::Snapshot& catalog, std::vector<inspect::Problem>& problems);

// The moment to which the cluster was restored, while its shovels and links are paused.
std::optional<std::uint64_t> moment_of_paused_links(const catalog::Snapshot& catalog);

}  // namespace warren::http
