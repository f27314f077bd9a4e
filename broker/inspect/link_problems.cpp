#include "broker/inspect/link_problems.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "broker/inspect/command_text.h"
#include "broker/inspect/problems.h"

namespace warren::inspect {

namespace {

constexpr std::size_t max_named_upstreams = 10;
constexpr std::uint64_t max_link_start_ms = 60'000;

bool is_link_down(const FederationLink& link, std::uint64_t now_ms) {
  if (link.status == "starting")
    return link.since_ms != 0 && link.since_ms + max_link_start_ms <= now_ms;
  return link.status != "running" && link.status != "paused";
}

// A queue link takes only what local consumers wait for, so its backlog is normal while it is idle.
bool is_link_behind(const FederationLink& link, std::uint64_t max_backlog) {
  return link.status == "running" && max_backlog > 0 && link.backlog.value_or(0) >= max_backlog &&
         (link.type == "exchange" || link.messages_per_minute > 0);
}

std::vector<AffectedLinks> by_upstream(std::span<const FederationLink> links,
                                       std::uint64_t AffectedLinks::* order,
                                       const std::function<bool(const FederationLink&)>& selects) {
  std::map<std::pair<std::string_view, std::string_view>, AffectedLinks> upstreams;
  for (const FederationLink& link : links) {
    if (!selects(link)) continue;
    AffectedLinks& affected = upstreams[{link.vhost, link.upstream}];
    if (affected.count++ == 0 || link.backlog > affected.worst.backlog) affected.worst = link;
    affected.backlog += link.backlog.value_or(0);
  }
  std::vector<AffectedLinks> sorted;
  sorted.reserve(upstreams.size());
  for (auto& [name, affected] : upstreams)
    sorted.push_back(std::move(affected));
  std::ranges::sort(sorted, [order](const AffectedLinks& a, const AffectedLinks& b) {
    return std::tie(b.*order, a.worst.vhost, a.worst.upstream) <
           std::tie(a.*order, b.worst.vhost, b.worst.upstream);
  });
  return sorted;
}

std::string link_subject(const FederationLink& link) {
  return fmt::format("The federation link of {} '{}' in vhost '{}' from upstream '{}'", link.type,
                     link.name, link.vhost, link.upstream);
}

std::string further_links(const AffectedLinks& links, std::string_view state) {
  if (links.count == 1) return {};
  return fmt::format(" In all, {} links of this upstream are {}.", links.count, state);
}

Problem problem_of_down_links(const AffectedLinks& links) {
  const FederationLink& link = links.worst;
  std::string reason = link.reason.empty() ? "it has not finished starting" : link.reason;
  if (reason.ends_with('.')) reason.pop_back();
  const bool is_blocked = link.status == "blocked";
  return {
      .summary = fmt::format("{} is {}: {}.{}", link_subject(link), is_blocked ? "blocked" : "down",
                             reason, further_links(links, "down or blocked")),
      .action = is_blocked
                    ? "Correct that cause, for example by consuming from a full queue. Meanwhile, "
                      "messages wait upstream."
                    : "Correct that cause. If it lies upstream, check the URI, the user and the "
                      "network. The link retries by itself."};
}

Problem problem_of_slow_links(const AffectedLinks& links) {
  const FederationLink& link = links.worst;
  return {.summary = fmt::format("{} is {} messages behind, and transfers {} per second.{}",
                                 link_subject(link), link.backlog.value_or(0),
                                 link.messages_per_minute / 60, further_links(links, "behind")),
          .action =
              "Unless it is catching up, check the network, or raise the upstream's "
              "prefetch-count."};
}

Problem problem_of_paused_links(const AffectedLinks& links) {
  const FederationLink& link = links.worst;
  return {
      .summary = fmt::format("Federation upstream '{}' in vhost '{}' has {} paused link{}.",
                             link.upstream, link.vhost, links.count, links.count == 1 ? "" : "s"),
      .action = fmt::format("If this cluster should take the upstream's messages, run "
                            "`warrenctl resume_federation_upstream {}`.",
                            command_target(link.vhost, link.upstream))};
}

}  // namespace

LinkFindings examine_links(std::span<const FederationLink> links, std::uint64_t now_ms,
                           std::uint64_t max_backlog) {
  return {
      .down = by_upstream(links, &AffectedLinks::count,
                          [=](const auto& link) { return is_link_down(link, now_ms); }),
      .behind = by_upstream(links, &AffectedLinks::backlog,
                            [=](const auto& link) { return is_link_behind(link, max_backlog); }),
      // The links of a restored cluster have a reason, and a finding of their own.
      .paused = by_upstream(links, &AffectedLinks::count, [](const auto& link) {
        return link.status == "paused" && link.reason.empty();
      })};
}

void add_link_problems(const LinkFindings& findings, std::vector<Problem>& problems) {
  const auto add = [&](const std::vector<AffectedLinks>& upstreams, const char* kind,
                       std::string_view state, Problem (*describe)(const AffectedLinks&)) {
    const std::size_t named = std::min(upstreams.size(), max_named_upstreams);
    for (const AffectedLinks& links : std::span(upstreams).first(named)) {
      Problem& problem = problems.emplace_back(describe(links));
      problem.kind = kind;
      problem.vhost = links.worst.vhost;
    }
    if (named < upstreams.size())
      problems.push_back({.kind = kind,
                          .summary = fmt::format("Further upstreams have links that are {}: {}.",
                                                 state, upstreams.size() - named),
                          .action = "List the links with 'warrenctl federation_status'."});
  };
  add(findings.down, "federation_down", "down or blocked", problem_of_down_links);
  add(findings.behind, "federation_behind", "behind", problem_of_slow_links);
  add(findings.paused, "federation_paused", "paused", problem_of_paused_links);
}

}  // namespace warren::inspect
