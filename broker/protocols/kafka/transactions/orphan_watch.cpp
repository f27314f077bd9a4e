#include "broker/protocols/kafka/transactions/orphan_watch.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "broker/protocols/kafka/groups/group_part.h"
#include "broker/protocols/kafka/groups/group_part_id.h"
#include "broker/queue_group/leader/leader_config.h"

namespace warren::kafka {

namespace {

// Each check costs the coordinator a command. Most transactions end before their first one.
constexpr std::uint64_t orphan_check_ms = 2000;
constexpr std::size_t max_orphan_checks = 256;  // in that time

const GroupTable* consumer_groups_of(const queue_group::LedGroup& group) {
  const auto* member = group.state.replicated_parts().find(group_part_id);
  return member == nullptr ? nullptr : &static_cast<const GroupPart&>(*member->part).table();
}

class OrphanWatch final : public queue_group::PartLeader {
 public:
  OrphanWatch(std::unique_ptr<PartLeader> leader, const queue_group::LedGroup& group,
              queue::StampClock clock)
      : leader_(std::move(leader)),
        group_(group),
        consumer_groups_(consumer_groups_of(group)),
        clock_(clock),
        due_(clock.began) {}

  void on_applied(const queue_group::PartChanges& changes) override {
    leader_->on_applied(changes);
  }
  void on_queues_changed(const queue::Effects& effects, BootTime now) override {
    leader_->on_queues_changed(effects, now);
  }
  bool take_query(SessionId sender, const queue_group::PartQuery& query,
                  const queue_group::PartAnswer& answer, BootTime now) override {
    return leader_->take_query(sender, query, answer, now);
  }
  BootTime next_deadline() const override {
    return std::min(leader_->next_deadline(), next_check());
  }

  void turn(const catalog::Snapshot& catalog, BootTime now) override {
    leader_->turn(catalog, now);
    if (now < next_check()) return;
    due_ = now + Milliseconds(orphan_check_ms);
    PossibleOrphans found = find_old(clock_.stamp(now));
    checked_ = found.size() < max_orphan_checks ? TransactionNumber() : found.rbegin()->first;
    if (!found.empty())
      group_.tell(queue_group::PartWorkDue{transaction_part_id, std::move(found)});
  }

 private:
  bool has_pending_offsets() const {
    return consumer_groups_ != nullptr && consumer_groups_->has_open_transactions();
  }
  BootTime next_check() const {
    return group_.machine().sequenced_producers().open_count() > 0 || has_pending_offsets() ? due_
                                                                                            : never;
  }

  // The first ones after `checked_`.
  PossibleOrphans find_old(Stamp now) const {
    PossibleOrphans found;
    const auto add = [&](TransactionNumber id, Stamp opened,
                         const PossibleOrphan& first) -> PossibleOrphan* {
      if (id <= checked_ || now < opened.next(orphan_check_ms)) return nullptr;
      if (found.size() == max_orphan_checks && id > found.rbegin()->first) return nullptr;
      PossibleOrphan& added = found.try_emplace(id, first).first->second;
      if (found.size() > max_orphan_checks) found.erase(std::prev(found.end()));
      return &added;
    };
    group_.machine().for_each_queue([&](const queue::QueueRecord& stream) {
      for (const auto& [id, open] : stream.transactions->by_producer())
        if (auto* one = add({static_cast<std::int64_t>(id), open.id.number}, open.opened,
                            {open.coordinator, static_cast<std::int16_t>(open.id.epoch)}))
          one->streams.push_back(stream.id);
    });
    if (!has_pending_offsets()) return found;
    for (const auto& [number, group] : consumer_groups_->by_number())
      for (const auto& [id, producer] : group.pending_offsets().producers())
        if (producer.is_open)
          if (auto* one = add({id, producer.number}, producer.since,
                              {producer.coordinator, producer.epoch}))
            one->groups.push_back(group.record().key);
    return found;
  }

  const std::unique_ptr<PartLeader> leader_;
  const queue_group::LedGroup& group_;
  const GroupTable* const consumer_groups_;  // null if the node lacks that part
  const queue::StampClock clock_;
  BootTime due_;
  TransactionNumber checked_;
};

}  // namespace

std::unique_ptr<queue_group::PartLeader> with_orphan_watch(
    std::unique_ptr<queue_group::PartLeader> leader, const queue_group::LedGroup& group,
    queue::StampClock clock) {
  return std::make_unique<OrphanWatch>(std::move(leader), group, clock);
}

}  // namespace warren::kafka
