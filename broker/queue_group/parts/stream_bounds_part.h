// StreamBoundsPart: applies queue::StreamTrims, and carries a stream's start and end offsets into a
// backup and out of it, because its rows do not always tell them. That state belongs to the
// streams, so this part has none of its own. Owned by a QueueState; pure.
#pragma once

#include "broker/queue_group/parts/part_type.h"
#include "broker/queue_group/parts/replicated_part.h"

namespace warren::queue_group {

class StreamBoundsPart final : public ReplicatedPart {
 public:
  static PartType type();

  explicit StreamBoundsPart(queue::Machine& machine) : machine_(machine) {}

  queue::Outcome apply(const queue::PartCommand& command, const PartContext& context) override;

  PartBackupPage back_up(std::string_view cursor) const override;
  queue::Outcome restore_backup(QueueId id, std::string_view bytes, const queue::TimeShift& shift,
                                const PartContext& context) override;

  std::optional<Bytes> answer(const PartQuery&) const override { return std::nullopt; }
  std::size_t memory_bytes() const override { return 0; }
  void snapshot(std::vector<StatePart>&) const override {}
  void take_changes(bool, std::vector<StatePart>&) override {}
  bool restore(std::string_view, std::string_view) override { return false; }

 private:
  queue::Machine& machine_;
};

}  // namespace warren::queue_group
