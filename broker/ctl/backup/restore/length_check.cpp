#include "broker/ctl/backup/restore/length_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>

#include "broker/ctl/backup/cluster_api.h"
#include "broker/ctl/progress.h"

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;
using json_util::count_at;

constexpr std::chrono::seconds drop_timeout{30};  // without any progress
constexpr std::chrono::milliseconds drop_poll_period{100};

bool is_stream_row(const json::value& queue) {
  return json_util::text_at(queue, "type") == "stream";
}

std::uint64_t effective_limit(const json::value& queue, const std::string& key) {
  const auto own = count_at(at(queue, "arguments"), "x-" + key);
  const auto of_policy = count_at(at(queue, "effective_policy_definition"), key);
  if (of_policy && is_stream_row(queue)) return *of_policy;
  return std::min(own.value_or(UINT64_MAX), of_policy.value_or(UINT64_MAX));
}

bool rejects_publishes(const json::value& queue) {
  const std::string own = json_util::text_at(at(queue, "arguments"), "x-overflow");
  const std::string of_policy =
      json_util::text_at(at(queue, "effective_policy_definition"), "overflow");
  const bool policy_wins =
      own.empty() || (!of_policy.empty() && json_util::text_at(queue, "type") == "quorum");
  return (policy_wins ? of_policy : own).starts_with("reject-publish");
}

// A stream drops its messages when it is written to.
bool has_dropped_excess(const json::value& queue) {
  const auto ready = count_at(queue, "messages_ready");
  const std::optional<QueueLoad> limit = dropping_limit(queue);
  if (!ready) return false;
  return !limit || is_stream_row(queue) ||
         (*ready <= limit->messages &&
          count_at(queue, "message_bytes_ready").value_or(0) <= limit->bytes);
}

Checked<std::uint64_t> settled_length(const Options& options, const std::string& vhost,
                                      const std::string& name) {
  std::uint64_t least = UINT64_MAX;
  for (auto deadline = Clock::now() + drop_timeout; Clock::now() < deadline;) {
    const auto queue = call_node(options, {"GET", path_of("queues", {vhost, name}), ""});
    if (!queue) return std::unexpected(queue.error());
    const std::uint64_t length = count_at(queue->body, "messages").value_or(UINT64_MAX);
    if (has_dropped_excess(queue->body)) return length;
    if (length < least) deadline = Clock::now() + drop_timeout;
    least = std::min(least, length);
    std::this_thread::sleep_for(drop_poll_period);
  }
  return failure(fmt::format("queue '{}' in virtual host '{}' got more messages than its length "
                             "limit allows, and did not report how many it keeps",
                             name, vhost),
                 exit_unavailable);
}

std::string overflow_text(const json::value& queue, std::uint64_t kept, std::uint64_t written) {
  std::string policies;
  for (const auto& [field, noun] :
       {std::pair("policy", "policy"), std::pair("operator_policy", "operator policy")})
    if (const std::string name = json_util::text_at(queue, field); !name.empty())
      policies += fmt::format(" ({} '{}')", noun, name);
  return fmt::format(
      "queue '{}' in virtual host '{}' holds only {} of its {} messages, because of its length "
      "limit{}: raise the limit or choose another name, and restore that queue again",
      json_util::text_at(queue, "name"), json_util::text_at(queue, "vhost"), kept, written,
      policies);
}

}  // namespace

std::optional<QueueLoad> dropping_limit(const json::value& queue) {
  const QueueLoad limit{effective_limit(queue, "max-length"),
                        effective_limit(queue, "max-length-bytes")};
  const bool is_limited = limit.messages != UINT64_MAX || limit.bytes != UINT64_MAX;
  return is_limited && !rejects_publishes(queue) ? std::optional(limit) : std::nullopt;
}

Checked<std::vector<Overflow>> find_overflows(const Options& options, const QueueLoads& written) {
  constexpr char columns[] =
      "?columns=vhost,name,type,arguments,policy,operator_policy,effective_policy_definition";
  std::set<std::string> vhosts;
  for (const auto& [queue, load] : written)
    vhosts.insert(queue.first);
  std::vector<Overflow> overflows;
  for (const std::string& vhost : vhosts) {
    const auto queues = call_node(options, {"GET", path_of("queues", {vhost}) + columns, ""});
    if (!queues) return std::unexpected(queues.error());
    for (const json::value& queue : items_of(queues->body)) {
      const auto found = written.find({vhost, json_util::text_at(queue, "name")});
      const std::optional<QueueLoad> limit = dropping_limit(queue);
      if (found == written.end() || !limit) continue;
      const QueueLoad& load = found->second;
      if (load.messages <= limit->messages && load.bytes <= limit->bytes) continue;
      const Checked<std::uint64_t> kept = settled_length(options, vhost, found->first.second);
      if (!kept) return std::unexpected(kept.error());
      if (*kept < load.messages)
        overflows.push_back({load.messages - *kept, overflow_text(queue, *kept, load.messages)});
    }
  }
  return overflows;
}

}  // namespace warren::ctl::backup
