// MqttWatch: reports the work that is due for a group's MQTT sessions, until the log shows that it
// is done. It visits all records only when the term begins. Owned by a QueueLeader; pure: time is
// an argument. docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "broker/catalog/snapshot.h"
#include "broker/protocols/mqtt/state/fence_watch.h"
#include "broker/queue/stamp_clock.h"
#include "broker/queue_group/leader/leader_config.h"

namespace warren::mqtt {

class MqttWatch final : public queue_group::PartLeader {
 public:
  // After a full report there is a pause, so that the wills of a dead node do not delay clients.
  static constexpr std::size_t report_records = 256, report_bytes = 1u << 20;
  static constexpr std::uint64_t pause_ms = 10;
  static constexpr std::uint64_t repeat_ms = 1'000;

  MqttWatch(const queue_group::LedGroup& group, const MqttSessionTable& table,
            queue::StampClock clock);

  void on_applied(const queue_group::PartChanges& changes) override;
  void turn(const catalog::Snapshot& catalog, BootTime time) override;
  BootTime next_deadline() const override;
  // Answers the queries of session_queries.h, which need the leader's clock.
  bool take_query(SessionId sender, const queue_group::PartQuery& query,
                  const queue_group::PartAnswer& answer, BootTime time) override;

 private:
  using Record = MqttSessionRecord;

  void visit_records(const catalog::Snapshot& catalog, BootTime time, MqttWorkDue& work);
  void schedule(MqttEpoch id, Stamp due);
  void report_due(MqttWorkDue& work);
  // Returns when to visit the record again.
  Stamp report(const Record& record, MqttWorkDue& work) const;
  void report_decisions(const Record& record) const;
  void report_deleted_vhosts(const catalog::Snapshot& catalog, MqttWorkDue& work);

  const queue_group::LedGroup& group_;
  const MqttSessionTable& table_;
  const queue::StampClock clock_;
  Stamp now_, paused_until_;
  std::set<std::pair<Stamp, MqttEpoch>> by_due_;
  std::map<MqttEpoch, Stamp> due_of_;
  // Vhosts are checked soon after the catalog has changed or a client has connected.
  Stamp vhosts_due_ = Record::not_due;
  std::pair<CatalogIndex, MqttEpoch> last_seen_;
  FenceWatch fences_{group_.id, table_};
};

}  // namespace warren::mqtt
