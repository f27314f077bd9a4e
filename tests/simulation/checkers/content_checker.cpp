#include "tests/simulation/checkers/content_checker.h"

#include <fmt/format.h>

#include "broker/base/mqtt_slice.h"

namespace warren::simulation {

namespace {

constexpr std::string_view annotation_name = "x-opt-returned";
// No protocol has this format, so annotations leave it unchanged.
constexpr std::string_view simulated_slice = "\x7fslice";

bool is_queued_in(const queue::Machine& machine, QueueId id, MessageId message) {
  const queue::QueueRecord* record = machine.find(id);
  return record != nullptr && record->messages.find(message).has_value();
}

}  // namespace

void add_native_slice(Publication& message) {
  message.properties.app_id = "native";
  message.native = simulated_slice;
}

std::string annotations_for(queue::SettleKind kind) {
  constexpr std::string_view amqp10_string = "\xa1\x03yes";
  if (kind == queue::SettleKind::ack) return {};
  return queue::encode_annotations({{annotation_name, amqp10_string}});
}

void ContentChecker::on_applied(GroupId group, const queue::Effects& effects,
                                const queue_group::QueueState& state) {
  const queue::Machine& machine = state.machine();
  auto& annotated = annotated_[group];
  for (const queue::MessageRef& ref : effects.returned)
    if (!machine.annotations().find(ref.queue, ref.message).empty())
      annotated.try_emplace({ref.queue, ref.message}, state.applied());
  for (const queue::MessageRef& ref : effects.settled)
    annotated.erase({ref.queue, ref.message});
  for (const auto& [place, since] : annotated) {
    const auto& [id, message] = place;
    if (since <= state.applied() && machine.annotations().find(id, message).empty() &&
        is_queued_in(machine, id, message))
      world_.violation(
          fmt::format("queue {}: {}.{} has lost its annotations", id, message.entry, message.slot));
  }
  if (!machine.annotations().empty() && machine.live_entries().size() == 0)
    world_.violation(fmt::format("group {} has annotations but no messages", group));
}

void ContentChecker::on_handout(GroupId group, const queue::Delivery& delivery,
                                const queue_group::QueueState& leader) {
  const queue::Content& content = delivery.content;
  const MessageId message = delivery.held.message;
  if (content.native != (content.properties.ends_with("native") ? simulated_slice : "") &&
      !read_mqtt_slice(content.native))
    world_.violation(fmt::format("queue {}: {}.{} has the wrong native slice", delivery.queue,
                                 message.entry, message.slot));
  const auto& annotated = annotated_[group];
  const auto since = annotated.find({delivery.queue, message});
  // The messages of some clients have no properties to which a header could be added.
  if (since == annotated.end() || since->second > leader.applied() || content.properties.empty() ||
      !is_queued_in(leader.machine(), delivery.queue, message))
    return;
  ++world_.tally["delivered with annotations"];
  if (!content.properties.contains(annotation_name))
    world_.violation(fmt::format("queue {}: {}.{} is delivered without its annotations",
                                 delivery.queue, message.entry, message.slot));
}

}  // namespace warren::simulation
