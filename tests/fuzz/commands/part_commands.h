// Commands for the replicated parts: MQTT's sessions, Kafka's groups, and the consumers, producers
// and bounds of streams.
#pragma once

#include <algorithm>
#include <string>

#include "broker/protocols/kafka/groups/group_command.h"
#include "broker/protocols/mqtt/state/fence_payloads.h"
#include "broker/protocols/mqtt/state/inventory_payloads.h"
#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/queue/backup/deduplication_state.h"
#include "broker/queue_group/log_consumers/consumer_payloads.h"
#include "tests/fuzz/commands/checked_group.h"

namespace warren::fuzz {

inline mqtt::MqttOperation draw_mqtt_operation(Choices& draw, const CheckedGroup& group) {
  using mqtt::MqttAction;
  const std::uint64_t epoch = group.machine().last_fencing_epoch().value;
  mqtt::MqttOperation operation{
      .action = draw.up_to(draw.one_in(4) ? MqttAction::disconnect : MqttAction::reserve),
      .key = {"/", CatalogIndex(draw.one_in(8) ? 2 : 1), draw.one_in(4) ? draw.name() : "a"},
      .epoch = mqtt::MqttEpoch(draw.one_in(4) ? draw.below(epoch + 1) : epoch),
      .owner_key = 1 + draw.below(2),
      .clean_start = draw.one_in(3),
      .drops_will = draw.one_in(3),
      .will = draw.one_of({"", "will"}),
      .will_delay_s = draw.number(UINT32_MAX),
      .packet_ids = {draw.one_of<std::uint16_t>({1, 2, UINT16_MAX})}};
  if (!draw.one_in(3)) operation.expiry_s = draw.number(UINT32_MAX);
  operation.reservations = {
      {operation.packet_ids.front(), QueueId(1), {EntryIndex(1 + draw.below(3)), Slot()}}};
  return operation;
}

inline queue::PartCommand draw_mqtt_command(Choices& draw, const CheckedGroup& group) {
  mqtt::MqttOperation operation = draw_mqtt_operation(draw, group);
  if (!draw.one_in(4)) return mqtt::command_of(operation);
  operation.action = mqtt::MqttAction::disconnect;
  const queue::ConnectionId fenced[] = {{group.session(), queue::FencingToken(1 + draw.below(2))}};
  const mqtt::MqttInventory inventory{{QueueId(draw.below(2))}, draw.below(2), draw.below(3)};
  return {{},
          mqtt::mqtt_part_id,
          draw.one_of(
              {mqtt::mqtt_leave_command(operation),
               mqtt::mqtt_fence_command(fenced, CatalogIndex(1 + draw.below(3))),
               mqtt::mqtt_lift_command(fenced), mqtt::mqtt_read_inventory_command(operation.key),
               mqtt::mqtt_set_inventory_command(operation.key, operation.epoch, inventory),
               mqtt::mqtt_adopt_inventory_command(operation.key, operation.epoch, inventory)})};
}

inline kafka::group_action::Join draw_join(Choices& draw, const kafka::MemberName& member) {
  const std::string subscribes_to_a("\0\0\0\0\0\1\0\1a", 9);
  kafka::group_action::Join join{.member = member,
                                 .is_new = draw.one_in(2),
                                 .confirms_id = draw.one_in(4),
                                 .client_id = draw.name(),
                                 .session_timeout_ms = draw.number<std::uint32_t>(INT32_MAX),
                                 .rebalance_timeout_ms = draw.number<std::uint32_t>(INT32_MAX),
                                 .initial_delay_ms = draw.one_of({0u, 0u, 3000u}),
                                 .protocol_type = draw.one_in(8) ? "connect" : "consumer"};
  for (int left = draw.one_of({0, 1, 1, 2, 2, 3}); left > 0; --left)
    join.protocols.push_back({draw.name(), draw.one_in(4) ? "" : subscribes_to_a});
  return join;
}

inline kafka::GroupAction draw_group_action(Choices& draw, Term term, QueueId stream) {
  using namespace kafka::group_action;
  kafka::MemberName member{draw.name()};
  if (draw.one_in(4)) member.instance_id = draw.name();
  if (draw.one_in(3)) return draw_join(draw, member);
  const std::int32_t generation = draw.one_of({1, 1, 2, 2, 3, 4});
  const std::string topic = draw.name();
  const kafka::PartitionOffset offset{draw.one_of({0, 1, 9999}), stream,
                                      draw.one_of<std::int64_t>({INT64_MIN, -1, 0, INT64_MAX}),
                                      draw.one_of({-1, INT32_MAX}), draw.name()};
#if __has_include("broker/catalog/topics/epoch_table.h")
  if (!Choices::is_compared_with_release() && draw.one_in(16)) return Truncate{{{stream, 0}}};
#endif
  if (draw.one_in(4)) return Sync{member, generation, {{draw.name(), "x"}, {draw.name(), ""}}};
  return draw.one_of<kafka::GroupAction>(
      {Leave{member}, Leave{{"", draw.name()}}, Commit{{{topic, {offset, offset}}}},
       Commit{{{topic, {offset}}}, member, generation}, DeleteOffsets{topic, {offset.partition}},
       Delete(), Restore{"consumer", topic, offset}, TimeOut{term, {draw.below(8)}, draw.below(8)},
       TimeOut{term, {}, draw.below(8)}, Sweep(), Sweep{{stream}, draw.one_in(4)}});
}

inline queue::PartCommand draw_kafka_command(Choices& draw, Term term, QueueId stream) {
  kafka::GroupCommand command{{"/", CatalogIndex(1), draw.one_in(8) ? draw.name() : "a"},
                              draw_group_action(draw, term, stream),
                              draw.number(),
                              CatalogIndex(stream.value + draw.below(2)),
                              draw.one_in(8) ? 2u : 1u,
                              draw.number()};
#if __has_include("broker/catalog/topics/epoch_table.h")
  if (!Choices::is_compared_with_release()) command.checks_new_instance = command.seen % 2 == 1;
#endif
  return {{}, queue::topic_group_part_id, kafka::encode_group_command(command)};
}

inline queue::PartCommand draw_stream_command(Choices& draw, const queue::QueueRecord& stream) {
  using queue_group::ConsumerCommand;
  const std::string name = draw.name();
  if (draw.one_in(4)) {
    const std::uint64_t end = stream.messages.top().next.value;
    queue::StreamTrim trim{stream.id};
    if (!draw.one_in(4)) trim.below = Ordinal(end + 1 - std::min(end, draw.number()));
    return {{}, queue::stream_bounds_part_id, trim.encode()};
  }
  if (draw.one_in(8)) {
    const auto action = draw.up_to(queue::ProducerCommand::Action::remove);
    return {
        {}, queue::deduplication_part_id, queue::ProducerCommand{action, stream.id, name}.encode()};
  }
  ConsumerCommand command{draw.up_to(ConsumerCommand::Action::activate),
                          stream.id,
                          name,
                          {{name, draw.number(UINT64_MAX)}},
                          1 + draw.below(3),
                          draw.below(4)};
  if (draw.one_in(4)) command.action = ConsumerCommand::Action::join;
  if (draw.one_in(2)) command.partition = draw.one_of({1u, 1u, UINT32_MAX});
  return command.to_part();
}

// Backs up the parts of `source`, and restores the items of all its queues to `target`.
inline Commands draw_part_restore(Choices& draw, const CheckedGroup& source, QueueId target) {
  const Stamp now = source.state().stamp().next(draw.number());
  Commands commands;
  for (const auto& [type, part] : source.state().replicated_parts().members())
    for (const auto& item : part->back_up({}).items) {
      if (type.restore_to_vhost == nullptr)
        commands.emplace_back(
            queue::restore_to_queue({.part = type.id, .bytes = item.bytes}, target, now.value));
      if (type.id != mqtt::mqtt_part_id) continue;
      mqtt::MqttSessionRecord record;
      CHECK(mqtt::decode_mqtt_record(item.bytes, record));
      record.key.vhost_id = CatalogIndex(1 + draw.below(2));
      commands.emplace_back(
          queue::PartCommand{{}, type.id, mqtt::mqtt_restore_command(record, now)});
    }
  return commands;
}

}  // namespace warren::fuzz
