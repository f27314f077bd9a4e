#include "broker/protocols/http/cluster/shortages.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <numeric>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/inspect/largest_users.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/visibility.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;
using inspect::Shortage;

// More than are named, because a node may have no replica of some.
constexpr std::size_t large_user_candidates = 12;
// Each ranking reads the sizes of all queues, and a listing of connections needs memory itself.
constexpr std::size_t max_user_rankings = 5;
constexpr std::uint64_t max_examined_connections = 5000;

std::optional<Shortage> shortage_of(const inspect::Problem& problem) {
  const std::string& kind = problem.kind;
  if (kind == "memory_alarm" || kind == "memory_high") return Shortage::memory;
  if (kind == "disk_alarm" || kind == "disk_low" || kind.starts_with("vhost_storage_"))
    return Shortage::disk;
  return std::nullopt;
}

inspect::LargeUser large_user_of(const catalog::Snapshot& catalog, const catalog::QueueInfo& info,
                                 inspect::Queue row) {
  using enum inspect::LargeUser::Type;
  inspect::LargeUser user{queue, std::move(row)};
  if (!catalog::is_stream(info.arguments)) return user;
  if (catalog::keeps_every_key(info))
    user.type = compacted_topic;
  else
    user.type = user.row.topic_partitions.unsent > 0 ? topic : stream;
  if (const catalog::PolicyInfo* policy = catalog.policies()->matching(info).of_operator)
    user.priority = std::clamp<std::int64_t>(policy->priority, -1, INT64_MAX - 1) + 1;
  return user;
}

// An empty `vhost` means all.
awaitable<std::vector<inspect::LargeUser>> rank_users(Context& context, const Request& request,
                                                      Shortage shortage, std::string vhost) {
  const Visible visible = co_await Visible::of(context.inspector, request);
  const inspect::QueueChoice choice{
      .sees = [visible](const std::string& name) { return visible.contents_of(name); },
      .measure = shortage == Shortage::disk ? inspect::Measure::bytes : inspect::Measure::memory,
      .reversed = true,
      .count = large_user_candidates,
      .folds_topics = true};
  const auto selection = co_await await_value<inspect::QueueSelection>(
      [&](auto done) { context.inspector.select(vhost, choice, std::move(done)); });
  std::vector<std::size_t> positions(selection.count);
  std::iota(positions.begin(), positions.end(), std::size_t{0});
  const auto catalog = context.catalog();
  std::vector<inspect::LargeUser> users;
  for (std::span<const std::size_t> rest = positions; catalog && !rest.empty();) {
    auto rows = co_await await_value<std::vector<inspect::Queue>>(
        [&](auto done) { selection.fetch(rest, std::move(done)); });
    if (rows.empty()) break;
    rest = rest.subspan(rows.size());
    for (inspect::Queue& row : rows)
      if (const catalog::QueueInfo* info = catalog->queue(row.id); info != nullptr && row.counted)
        users.push_back(large_user_of(*catalog, *info, std::move(row)));
  }
  co_return users;
}

}  // namespace

awaitable<void> explain_shortages(Context& context, const Request& request,
                                  const std::vector<inspect::Node>& nodes,
                                  std::vector<inspect::Problem>& problems) {
  std::map<std::pair<Shortage, std::string>, std::vector<inspect::LargeUser>> rankings;
  std::optional<std::vector<inspect::Connection>> connections;
  std::uint64_t connection_count = 0;
  for (const inspect::Node& node : nodes)
    connection_count += node.more.connections;
  for (inspect::Problem& problem : problems) {
    const std::optional<Shortage> shortage = shortage_of(problem);
    if (!shortage) continue;
    const std::pair key(*shortage, problem.vhost);
    if (!rankings.contains(key) && rankings.size() < max_user_rankings) {
      auto users = co_await rank_users(context, request, *shortage, problem.vhost);
      rankings[key] = std::move(users);
    }
    if (const auto ranking = rankings.find(key); ranking != rankings.end())
      inspect::name_largest_users(problem, *shortage, ranking->second);
    if (*shortage != Shortage::memory || !request.is_monitor() ||
        connection_count > max_examined_connections)
      continue;
    if (!connections) connections = co_await collect<inspect::Connection>(context.inspector, "");
    inspect::name_slowest_reader(problem, *connections);
  }
}

}  // namespace warren::http
