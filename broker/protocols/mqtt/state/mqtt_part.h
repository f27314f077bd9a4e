// MqttPart: MQTT's replicated part of a queue group. It has the group's sessions, and indexes its
// retained stores. Owned by a QueueState; pure.
// docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include "broker/protocols/mqtt/state/mqtt_session_table.h"
#include "broker/queue_group/parts/part_type.h"
#include "broker/queue_group/parts/replicated_part.h"

namespace warren::mqtt {

class MqttPart final : public queue_group::ReplicatedPart {
 public:
  static queue_group::PartType type();

  explicit MqttPart(const queue_group::PartHost& host) : host_(host), sessions_(host.machine) {}

  const MqttSessionTable& sessions() const { return sessions_; }

  queue::Outcome apply(const queue::PartCommand& command,
                       const queue_group::PartContext& context) override;
  queue::Outcome check(const queue::PartCommand& command, Stamp now) const override;
  void commit(const queue::TransactionId& id, const queue::PartCommand& command,
              const queue_group::PartContext& context) override;
  void end_session(const queue_group::PartContext& context) override;
  std::unique_ptr<queue::StreamIndex> make_index(queue::QueueRecord& record,
                                                 queue::BodyReferences& bodies) override;

  std::optional<Bytes> answer(const queue_group::PartQuery& query) const override;
  std::size_t memory_bytes() const override { return sessions_.memory_bytes(); }
  std::unique_ptr<queue_group::PartLeader> lead(const queue_group::LedGroup& group,
                                                queue::StampClock clock) const override;

  void snapshot(std::vector<StatePart>& parts) const override;
  void take_changes(bool everything, std::vector<StatePart>& parts) override;
  bool restore(std::string_view key, std::string_view bytes) override;
  bool on_restored() override;

  queue_group::PartBackupPage back_up(std::string_view cursor) const override;

 private:
  const queue_group::PartHost host_;
  MqttSessionTable sessions_;
};

}  // namespace warren::mqtt
