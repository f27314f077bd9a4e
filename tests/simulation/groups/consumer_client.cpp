#include "tests/simulation/groups/consumer_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace warren::simulation {

namespace {

void send_consumer_heartbeat(kafka::Coordinator& coordinator,
                             const kafka::group_action::Heartbeat& heartbeat,
                             kafka::ConsumerCoordinator::OnResult done) {
  coordinator.consumers().heartbeat(
      kafka::group_key(coordinator.channel().catalog(), "/", consumer_group), heartbeat, 0,
      std::move(done), [](const std::string&, const kafka::OnPatternMatches& on_matches) {
        on_matches(kafka::PatternMatches{"guest", {matched_topic}});
      });
}

}  // namespace

ConsumerClient::ConsumerClient(World& world, bool is_static, std::function<void()> on_assigned)
    : world_(world),
      on_assigned_(std::move(on_assigned)),
      state_{.session_timeout_ms = consumer_session_ms,
             .rebalance_timeout_ms = 2'000,
             .names = std::vector<std::string>{named_topic},
             .pattern = "",
             .assignor = world.chance(500) ? kafka::Assignor::uniform : kafka::Assignor::range} {
  if (is_static) state_.member.instance_id = "instance";
  take_new_id();
}

void ConsumerClient::drop_partitions() {
  state_.epoch = Heartbeat::joins;
  state_.owned = assigned_ = {};
  sent_.reset();
}

void ConsumerClient::take_new_id() {
  drop_partitions();
  state_.member.id = std::to_string(world_.draw(1, UINT32_MAX));
  undecided_joins_ = 0;
}

void ConsumerClient::disconnect() {
  if (const auto connection = std::exchange(connection_, {}).lock()) connection->reset();
  if (std::exchange(gives_up_at_, std::nullopt)) sent_.reset();
}

void ConsumerClient::misbehave() {
  if (world_.chance(8)) paused_until_ = world_.now() + Milliseconds(consumer_session_ms + 300);
  if (world_.chance(20)) restart();
  if (world_.chance(30)) state_.pattern = has_pattern() ? "" : "m.*";
}

void ConsumerClient::step(Process& process) {
  if (gives_up_at_ && world_.now() < *gives_up_at_) return;
  if (gives_up_at_) disconnect();
  if (misbehaves_ && world_.now() < paused_until_) return;
  if (connection_.expired()) {
    const std::uint64_t key = world_.draw(0, 1);
    const auto connection = std::make_shared<Connection>(kafka::CoordinatorPorts{
        process.reactor(key), process.groups(key), process.definitions(key)});
    process.keep(connection);
    connection_ = connection;
  }
  if (misbehaves_) misbehave();
  if (world_.now() >= releases_at_) state_.owned = assigned_;
  const Heartbeat request = next_request();
  if (misbehaves_ && world_.chance(request.owned ? 200 : 40)) return delay(request);
  gives_up_at_ = world_.now() + Milliseconds(500);
  send_consumer_heartbeat(**connection_.lock(), request,
                          [this, leaves = request.epoch < 0](const kafka::HeartbeatResult& result) {
                            leaves ? disconnect() : on_response(result);
                          });
}

ConsumerClient::Heartbeat ConsumerClient::next_request() {
  Heartbeat request = state_;
  if (std::exchange(must_leave_, false)) {
    take_new_id();
    return {request.member,
            request.member.instance_id ? Heartbeat::leaves_temporarily : Heartbeat::leaves,
            consumer_session_ms};
  }
  if (request.epoch == Heartbeat::joins) ++undecided_joins_;
  if (const auto before = std::exchange(sent_, state_)) {
    request = {state_.member, state_.epoch, consumer_session_ms};
    if (state_.pattern != before->pattern) request.pattern = state_.pattern;
    if (state_.owned != before->owned) request.owned = state_.owned;
  }
  return request;
}

// The network holds the request, and the node learns much later that its client has gone.
void ConsumerClient::delay(const Heartbeat& request) {
  const std::weak_ptr<Connection> connection = std::exchange(connection_, {});
  sent_.reset();
  world_.after(Milliseconds(world_.draw(0, 1'000)), [this, connection, request] {
    if (connection.expired()) return;
    send_consumer_heartbeat(**connection.lock(), request,
                            [this, connection](const kafka::HeartbeatResult& result) {
                              if (result.error == kafka::ErrorCode::coordinator_load_in_progress)
                                ++world_.tally["late heartbeat refused"];
                              connection.lock()->reset();
                            });
  });
}

void ConsumerClient::on_response(const kafka::HeartbeatResult& result) {
  world_.note(fmt::format("consumer {} in epoch {} gets epoch {} and error {}", id(), epoch(),
                          result.epoch, std::to_underlying(result.error)));
  if (epoch() == Heartbeat::joins && result.error != kafka::ErrorCode::coordinator_not_available)
    --undecided_joins_;
  if (misbehaves_ && result.assignment && world_.chance(150)) {
    if (epoch() > 0 && result.epoch > epoch()) ++world_.tally["response with a new epoch lost"];
    return disconnect();
  }
  gives_up_at_.reset();
  if (result.error != kafka::ErrorCode::none) return on_error(result.error);
  state_.epoch = result.epoch;
  if (!result.assignment || *result.assignment == assigned_) return;
  assigned_ = *result.assignment;
  releases_at_ = world_.now() + Milliseconds(world_.draw(0, 400));
  for (const auto& [topic, partitions] : assigned_) {
    std::vector<std::int32_t>& used = (*state_.owned)[topic];
    for (const std::int32_t partition : partitions)
      if (!std::ranges::binary_search(used, partition))
        used.insert(std::ranges::lower_bound(used, partition), partition);
  }
  on_assigned_();
}

void ConsumerClient::on_error(kafka::ErrorCode error) {
  using enum kafka::ErrorCode;
  sent_.reset();
  if (error == coordinator_load_in_progress) return;
  if (error == coordinator_not_available) return disconnect();
  // A static member's predecessor may not have left, or may have sent a join that arrives late.
  const bool meets_predecessor =
      state_.member.instance_id && (error == unreleased_instance_id || error == fenced_instance_id);
  if (error == unknown_member_id)
    ++world_.tally["consumer timed out"];
  else if (error == fenced_member_epoch && undecided_joins_ == 0)
    world_.violation(fmt::format("consumer {} is fenced without a reason", id()));
  else if (error != fenced_member_epoch && !meets_predecessor)
    world_.violation(fmt::format("consumer {} got error {}", id(), std::to_underlying(error)));
  drop_partitions();
}

}  // namespace warren::simulation
