#include "broker/protocols/kafka/coordinator/consumer_coordinator.h"

#include <algorithm>
#include <cstddef>

#include "broker/catalog/topics/topic_directory.h"
#include "broker/protocols/kafka/groups/field_codec.h"

namespace warren::kafka {

namespace {

// A connection usually has one member. The heartbeat of a forgotten one costs a command.
constexpr std::size_t most_answered_members = 16;

template <typename T>
void sort_distinct_values(std::vector<T>& values) {
  std::ranges::sort(values);
  values.erase(std::ranges::unique(values).begin(), values.end());
}

void normalize_heartbeat(group_action::Heartbeat& heartbeat) {
  if (heartbeat.names) sort_distinct_values(*heartbeat.names);
  if (heartbeat.epoch == group_action::Heartbeat::joins) heartbeat.owned.emplace();
  if (!heartbeat.owned) return;
  std::erase_if(*heartbeat.owned, [](const auto& one) { return one.second.empty(); });
  for (auto& [id, partitions] : *heartbeat.owned)
    sort_distinct_values(partitions);
}

std::vector<SubscribedTopic> existing_topics(const catalog::Snapshot& catalog,
                                             const std::string& vhost,
                                             std::vector<std::string> names) {
  sort_distinct_values(names);
  std::vector<SubscribedTopic> topics;
  for (std::string& name : names)
    if (const auto topic = catalog::find_topic(catalog, vhost, name))
      topics.push_back({std::move(name), topic->id(), topic->partition_count()});
  return topics;
}

}  // namespace

struct ConsumerCoordinator::Request {
  GroupKey key;
  group_action::Heartbeat heartbeat;
  std::uint64_t retention_ms = 0;
  OnResult done;
  Matcher match;
  std::uint64_t answered_write = 0;
  ConsumerAnswer answer{};
};

// A leader that was replaced may answer a query. Errors and new assignments therefore reach the
// client only after a command.
void ConsumerCoordinator::heartbeat(GroupKey key, group_action::Heartbeat heartbeat,
                                    std::uint64_t retention_ms, OnResult done, Matcher match) {
  normalize_heartbeat(heartbeat);
  const auto answered = answered_.find({key.name, heartbeat.member.id});
  heartbeat.follows_response = answered != answered_.end();
  const auto request = std::make_shared<Request>(
      Request{std::move(key), std::move(heartbeat), retention_ms, std::move(done), std::move(match),
              answered != answered_.end() ? std::exchange(answered->second, 0) : 0});
  if (request->heartbeat.epoch < 0) return send(request);
  if (request->heartbeat.epoch == group_action::Heartbeat::joins) return resolve(request);
  ask(request, [this, request] {
    if (request->answer.error != ErrorCode::none) return send(request);
    resolve(request);
  });
}

void ConsumerCoordinator::ask(const SharedRequest& request, std::function<void()> then) {
  const group_action::Heartbeat& all = request->heartbeat;
  ConsumerQuery query{request->key,
                      {.member = all.member,
                       .epoch = all.epoch,
                       .rebalance_timeout_ms = all.rebalance_timeout_ms,
                       .assignor = all.assignor,
                       .owned = all.owned}};
  channel_.ask(host_of(channel_.catalog(), request->key),
               encode_fields(GroupQuery(std::move(query))), GroupChannel::time_limit,
               [request, then = std::move(then)](const std::optional<Bytes>& bytes) {
                 auto answer = bytes ? decode_fields<ConsumerAnswer>(bytes->view()) : std::nullopt;
                 if (!answer) return request->done({ErrorCode::coordinator_not_available});
                 request->answer = *std::move(answer);
                 then();
               });
}

void ConsumerCoordinator::resolve(const SharedRequest& request) {
  const std::string pattern =
      request->heartbeat.pattern.value_or(request->answer.subscription.pattern);
  auto on_matches = [this, request, pattern, index = channel_.catalog().index()](
                        std::expected<PatternMatches, ErrorCode> matches) {
    if (!matches) return request->done({matches.error()});
    auto names = request->heartbeat.names.value_or(request->answer.subscription.names);
    matches->topics.insert(matches->topics.end(), names.begin(), names.end());
    auto topics =
        existing_topics(channel_.catalog(), request->key.vhost, std::move(matches->topics));
    on_resolved(request,
                {std::move(names), pattern, std::move(matches->reader), std::move(topics), index});
  };
  if (pattern.empty()) return on_matches(PatternMatches());
  request->match(pattern, std::move(on_matches));
}

// A connection's first heartbeat is a command, which makes the delayed ones of other connections
// conflict. Clients send their rebalance timeout again when they may have missed a response.
void ConsumerCoordinator::on_resolved(const SharedRequest& request, Subscription subscription) {
  group_action::Heartbeat& heartbeat = request->heartbeat;
  const ConsumerAnswer& answer = request->answer;
  if (heartbeat.epoch == group_action::Heartbeat::joins ||
      !subscription.is_shared_with(answer.subscription) ||
      subscription.updates(answer.subscription))
    heartbeat.resolved = std::move(subscription);
  const bool is_up_to_date = answer.last_write == request->answered_write &&
                             answer.epoch == heartbeat.epoch &&
                             (!heartbeat.owned || *heartbeat.owned == answer.assignment);
  if (heartbeat.resolved || answer.needs_command || !is_up_to_date) return send(request);
  finish(*request, heartbeat.owned && heartbeat.rebalance_timeout_ms);
}

void ConsumerCoordinator::send(const SharedRequest& request) {
  channel_.send({request->key, request->heartbeat, request->retention_ms},
                std::bind_front(&ConsumerCoordinator::on_outcome, this, request));
}

void ConsumerCoordinator::on_outcome(const SharedRequest& request, GroupOutcome outcome) {
  using group_action::Heartbeat;
  const bool has_moved = outcome.error == Heartbeat::has_moved;
  if (has_moved) answered_.erase({request->key.name, request->heartbeat.member.id});
  if (has_moved || outcome.error == Heartbeat::must_be_repeated)
    return request->done(
        {.error = ErrorCode::coordinator_load_in_progress, .has_moved = has_moved});
  if (outcome.error != ErrorCode::none) return request->done({outcome.error});
  if (request->heartbeat.epoch < 0) return request->done({.epoch = request->heartbeat.epoch});
  request->heartbeat.epoch = static_cast<std::int32_t>(outcome.value);
  ask(request, [this, request] { finish(*request, true); });
}

void ConsumerCoordinator::finish(Request& request, bool sends_assignment) {
  ConsumerAnswer& answer = request.answer;
  if (answer.error != ErrorCode::none) return request.done({answer.error});
  if (!request.heartbeat.follows_response && answered_.size() >= most_answered_members)
    answered_.clear();
  answered_[{request.key.name, request.heartbeat.member.id}] = answer.last_write;
  HeartbeatResult result{.epoch = answer.epoch, .is_waiting = answer.is_waiting};
  if (sends_assignment) result.assignment = std::move(answer.assignment);
  request.done(std::move(result));
}

}  // namespace warren::kafka
