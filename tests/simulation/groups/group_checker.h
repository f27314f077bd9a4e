// GroupChecker: checks one of Kafka's groups. Each generation has one assignment, superseded
// members cannot commit, and no offset goes back. Its clients commit rising numbers.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/protocols/kafka/groups/group.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

class GroupChecker {
 public:
  // Each is a plain stream.
  static constexpr std::size_t topics = 3;
  using Offsets = std::array<std::int64_t, topics>;  // 0: none

  static std::string topic_name(std::size_t topic) { return "topic" + std::to_string(topic); }

  explicit GroupChecker(World& world) : world_(world) {}

  std::int64_t next_number() { return ++last_number_; }
  const Offsets& confirmed() const { return confirmed_; }

  // `number` identifies the leader's computation. `owned` are the client's topics.
  void on_assigned(std::int32_t generation, std::int64_t number, std::size_t client,
                   const std::vector<std::size_t>& owned);
  void on_committed(const std::vector<std::size_t>& owned, std::int64_t offset);
  // `before` was confirmed when the fetch began.
  void on_fetched(const Offsets& before, const std::vector<kafka::CommittedOffset>& offsets);
  // `group` is null if that replica lacks it.
  void on_replica(EntryIndex applied, const kafka::Group* group);

 private:
  struct Generation {
    std::int64_t number = 0;
    std::map<std::size_t, std::size_t> owners;  // by topic
  };

  World& world_;
  std::int64_t last_number_ = 0;
  std::map<std::int32_t, Generation> generations_;
  Offsets confirmed_{}, stored_{};
  EntryIndex stored_at_;
};

}  // namespace warren::simulation
