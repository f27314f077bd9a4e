#include "broker/protocols/http/backup/archive_problems.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <string>

#include "broker/base/utc_time.h"
#include "broker/catalog/internal_parameters.h"
#include "broker/federation/upstream.h"
#include "broker/inspect/command_text.h"
#include "broker/shovel/claim_names.h"
#include "broker/shovel/definition.h"

namespace warren::http {

namespace {

// Nothing can fill a gap, so it is reported only for this long. WarrenArchiveGap does the same.
constexpr std::uint64_t recent_gap_ms = 3'600'000;
// As for WarrenArchiveBehind.
constexpr std::uint64_t longest_first_copy_ms = 3'600'000;

std::string archive_time_text(std::uint64_t ms) {
  return utc_time_text(static_cast<std::int64_t>(ms));
}

bool has_shovels_or_upstreams(const catalog::Snapshot& catalog) {
  return std::ranges::any_of(catalog.parameters().all(), [](const catalog::ParameterInfo* one) {
    return one->component == shovel::component ||
           one->component == federation::upstream_component ||
           (one->component == catalog::internal_component &&
            one->name.starts_with(shovel::static_claim_prefix));
  });
}

}  // namespace

void add_archive_problems(const archive::Status& status, std::uint64_t now_ms,
                          std::vector<inspect::Problem>& problems) {
  using enum archive::Status::State;
  const std::string subject = "The archive at " + status.url;
  if (status.state == halted)
    problems.push_back(
        {.kind = "archive_halted",
         .summary = fmt::format("{} has halted: {}.", subject, status.problem),
         .action = fmt::format("Correct the cause, and then run `warrenctl start_archive {}`.",
                               inspect::shell_word(status.url))});
  else if (!status.problem.empty())
    problems.push_back({.kind = "archive_failing",
                        .summary = fmt::format("{} is failing: {}.", subject, status.problem),
                        .action = "Correct the cause. The archive then continues by itself."});
  // A node that has just started is in the state `starting` too, but knows of no copy.
  const bool is_copying = status.state == starting && status.copying_groups > 0;
  if (status.state == behind || (is_copying && status.lag_ms > longest_first_copy_ms))
    problems.push_back(
        {.kind = "archive_behind",
         .summary =
             fmt::format("{} lacks the changes of the last {} s.", subject, status.lag_ms / 1000),
         .action = "Check that every Raft group has a leader, and that all nodes can write to the "
                   "bucket as fast as clients publish."});
  if (!status.gaps.empty() && status.gaps.back().to_ms + recent_gap_ms > now_ms)
    problems.push_back(
        {.kind = "archive_gap",
         .summary = fmt::format("{} cannot be restored to a time between {} and {}.", subject,
                                archive_time_text(status.gaps.back().from_ms),
                                archive_time_text(status.gaps.back().to_ms)),
         .action = "Look for the cause in the logs of that time. To check that the newest moment "
                   "can be restored, run `warrenctl verify_archive`."});
}

void add_paused_links(const catalog::Snapshot& catalog, std::vector<inspect::Problem>& problems) {
  if (const auto moment_ms = moment_of_paused_links(catalog);
      moment_ms && has_shovels_or_upstreams(catalog))
    problems.push_back(
        {.kind = "links_paused",
         .summary = fmt::format("This cluster was restored from an archive to {}, so no shovel and "
                                "no federation link runs.",
                                archive_time_text(*moment_ms)),
         .action = "If it replaces the archived cluster, run `warrenctl resume_links`. If that "
                   "cluster still runs, leave them paused, or they would take its messages."});
}

std::optional<std::uint64_t> moment_of_paused_links(const catalog::Snapshot& catalog) {
  const catalog::ParameterInfo* mark =
      catalog.parameters().find({"", catalog::internal_component, catalog::paused_links_parameter});
  if (mark == nullptr) return std::nullopt;
  return std::strtoull(mark->value.c_str(), nullptr, 10);
}

}  // namespace warren::http
