// CleanerPart: makes a group accept the cleaner's commands, and gives its leader a CleaningWatch.
// The streams have the cleaner's state, and the machine applies its commands, so this part has no
// state of its own. Owned by a QueueState; pure.
#pragma once

#include "broker/queue_group/parts/part_type.h"
#include "broker/queue_group/parts/replicated_part.h"

namespace warren::queue_group {

constexpr queue::PartId regrouping_part_id{8};

class CleanerPart final : public ReplicatedPart {
 public:
  static PartType type();
  // The same for the commands that regroup rows, with a RegroupWatch.
  static PartType regrouping_type();

  explicit CleanerPart(queue::PartId id) : id_(id) {}

  std::unique_ptr<PartLeader> lead(const LedGroup& group, queue::StampClock clock) const override;

  queue::Outcome apply(const queue::PartCommand&, const PartContext&) override {
    return {queue::OutcomeCode::rejected};
  }
  std::optional<Bytes> answer(const PartQuery&) const override { return std::nullopt; }
  std::size_t memory_bytes() const override { return 0; }
  void snapshot(std::vector<StatePart>&) const override {}
  void take_changes(bool, std::vector<StatePart>&) override {}
  bool restore(std::string_view, std::string_view) override { return false; }

 private:
  const queue::PartId id_;
};

}  // namespace warren::queue_group
