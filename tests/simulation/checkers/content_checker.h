// ContentChecker: a message keeps its native slice wherever it goes. Once a consumer has annotated
// it, every replica keeps the annotation and every delivery has it. One for a run.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "broker/queue/delivery.h"
#include "broker/queue_group/queue_state.h"
#include "tests/simulation/clients/publishing_channel.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

// Gives the message a slice, and marks it by an app-id.
void add_native_slice(Publication& message);
// What a consumer adds when it settles in this way.
std::string annotations_for(queue::SettleKind kind);

class ContentChecker {
 public:
  explicit ContentChecker(World& world) : world_(world) {}

  void on_applied(GroupId group, const queue::Effects& effects,
                  const queue_group::QueueState& state);
  void on_handout(GroupId group, const queue::Delivery& delivery,
                  const queue_group::QueueState& leader);

 private:
  World& world_;
  // The entry by which each message had its annotation.
  std::map<GroupId, std::map<std::pair<QueueId, MessageId>, EntryIndex>> annotated_;
};

}  // namespace warren::simulation
