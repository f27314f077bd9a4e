// ConsumerRig: a GroupRig with members of KIP-848, whose topics need not be in the catalog.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "tests/unit/broker/protocols/kafka/groups/group_rig.h"

namespace warren::kafka {

class ConsumerRig : public GroupRig {
 protected:
  using Heartbeat = group_action::Heartbeat;
  struct Client {
    std::int32_t epoch = 0;
    PartitionSet owned;
  };

  // Each letter is a topic. The session lasts 10 s, and a revocation 60 s.
  Heartbeat joining(const std::string& id, std::string_view topics = "a") {
    Subscription resolved;
    for (const char topic : topics) {
      resolved.names.emplace_back(1, topic);
      resolved.topics.push_back({{topic}, {1, static_cast<std::uint64_t>(topic)}, sizes.at(topic)});
    }
    return {.member = name(id),
            .session_timeout_ms = 10'000,
            .rebalance_timeout_ms = 60'000,
            .names = resolved.names,
            .owned = PartitionSet(),
            .resolved = resolved};
  }
  Heartbeat next(const std::string& id) {
    return {.member = name(id),
            .epoch = clients[id].epoch,
            .session_timeout_ms = 10'000,
            .owned = clients[id].owned};
  }
  ConsumerAnswer query(const Heartbeat& action) {
    ConsumerAnswer result;
    watch->take_query(
        {}, {{}, Bytes(encode_fields(GroupQuery(ConsumerQuery{key, action})))},
        [&](const std::optional<Bytes>& bytes) {
          result = decode_fields<ConsumerAnswer>(bytes.value().view()).value();
        },
        now);
    return result;
  }
  // The client takes over the response.
  ErrorCode send(Heartbeat action) {
    GroupOutcome outcome = run(action);
    if (outcome.error == write_conflict) outcome = run(action, outcome.value);
    if (outcome.error == Heartbeat::must_be_repeated) outcome = run(action);
    if (outcome.error != ErrorCode::none || action.epoch < 0) return outcome.error;
    action.epoch = static_cast<std::int32_t>(outcome.value);
    clients[action.member.id] = {action.epoch, query(action).assignment};
    return outcome.error;
  }
  // Sends only the commands that the leader asks for.
  void converge() {
    pass(GroupWatch::target_pause);
    for (int round = 0; round < 4; ++round)
      for (const auto& [id, member] : group().members())
        if (query(next(id)).needs_command) EXPECT_EQ(send(next(id)), ErrorCode::none);
    EXPECT_EQ(group().state(), GroupState::stable);
  }
  std::size_t share(const std::string& id) {
    std::size_t count = 0;
    for (const auto& [topic, partitions] : clients[id].owned)
      count += partitions.size();
    return count;
  }
  const ConsumerMembership& group() const {
    return table.by_key().at(key)->record().consumers.value();
  }

  std::map<char, std::uint32_t> sizes{{'a', 4}, {'b', 4}, {'c', 7}};
  std::map<std::string, Client> clients;
};

}  // namespace warren::kafka
