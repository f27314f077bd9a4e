#include "broker/ctl/backup/commit_hold.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/ctl/format.h"

namespace warren::ctl::backup {

Checked<Reply> CommitHold::hold(const std::string& group,
                                std::chrono::milliseconds duration) const {
  return call_node(options_, {"PUT", "/api/warren/backup/commits/" + group,
                              fmt::format(R"({{"hold_ms":{}}})", duration.count())});
}

Checked<> CommitHold::begin(const std::string& group) {
  lacking_markers_.erase(group);
  const auto reply = hold(group, duration_);
  if (!reply) return std::unexpected(reply.error());
  commits_[group] = integer_at(reply->body, "commits");
  if (at(reply->body, "has_all_markers") != true) lacking_markers_.insert(group);
  return {};
}

Checked<> CommitHold::end(const std::string& group) {
  const auto reply = hold(group, {});
  if (!reply) return std::unexpected(reply.error());
  has_lasted_ &= integer_at(reply->body, "commits") == commits_[group];
  return {};
}

bool CommitHold::has_seen_commits() const {
  return std::ranges::any_of(commits_, [](const auto& group) { return group.second > 0; });
}

}  // namespace warren::ctl::backup
