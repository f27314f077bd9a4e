// MqttSessionTable: the records of a group's MQTT sessions. It only stores due times; the leader's
// MqttWatch acts on them. Replicated state, owned by an MqttPart; pure. Its `changes` are the
// ids of the records that were erased, or changed in more than packet ids.
// docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <absl/container/btree_set.h>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "broker/protocols/mqtt/state/mqtt_session_record.h"
#include "broker/protocols/mqtt/state/retained_fences.h"
#include "broker/queue/backup/time_shift.h"
#include "broker/queue/client_command.h"
#include "broker/queue_group/parts/part_leader.h"

namespace warren::queue {
class Machine;
}

namespace warren::mqtt {

class MqttSessionTable {
 public:
  using Record = MqttSessionRecord;

  // These limits refuse a connect. All replicas must use the same values.
  // The size of all records with their keys and wills: over 150,000 sessions without wills.
  static constexpr std::size_t max_bytes = 64u << 20;
  // The unsent wills and replaced connections of one record.
  static constexpr std::size_t max_backlog = 256;

  explicit MqttSessionTable(queue::Machine& machine) : machine_(machine) {}

  queue::Outcome apply(SessionId sender, const MqttOperation& operation, Stamp now,
                       queue_group::PartChanges& changes);
  // See mqtt_leave_command().
  void leave(SessionId sender, const MqttOperation& disconnect, Stamp now,
             queue_group::PartChanges& changes);
  // Checks an operation that is part of a transaction's work.
  MqttRefusal check_staged(const MqttOperation& operation, Stamp now) const;
  // REQUIRES: check_staged() has accepted it, and the TransactionTable has applied the decision.
  void commit(const queue::TransactionId& id, const MqttOperation& operation, Stamp now,
              queue_group::PartChanges& changes);
  // Ends the connections of that node's incarnations up to this one. Visits all records.
  void end_connections(SessionId ended, Stamp now, queue_group::PartChanges& changes);
  // Adds the record of a backup, unless the session has one. If its client was connected, that
  // connection counts as lost at this moment. Refused if the table is full.
  queue::Outcome restore_saved(Record saved, const queue::TimeShift& shift,
                               queue_group::PartChanges& changes);

  const std::map<MqttEpoch, Record>& records() const { return records_; }  // by Record::id
  const Record* find(const MqttSessionKey& key) const;
  // Calls visit(const Record&) in the order of keys, until it returns false.
  template <typename Visit>
  void visit_from(const MqttSessionKey& first, Visit&& visit) const {
    auto at = by_key_.lower_bound(first);
    while (at != by_key_.end() && visit(**at))
      ++at;
  }
  // For changes that need no work from the leader. Null unless that connection is the current one.
  Record* edit_connected(const MqttSessionKey& key, MqttEpoch epoch);
  // True if a transaction of the client is committed here, but maybe not in all other groups.
  bool is_committing(const Record& record) const;
  // One key, without a client id, for each vhost that has records.
  std::vector<MqttSessionKey> vhosts() const;
  // An estimate, without packet ids.
  std::size_t memory_bytes() const { return bytes_ + fences_.memory_bytes(); }

  // These concern the group's retained stores. Their sessions may be in any group.
  RetainedFences& fences() { return fences_; }
  const RetainedFences& fences() const { return fences_; }

  // The highest epoch that the group has given out.
  MqttEpoch last_epoch() const;

  // --- Snapshots. Each record is a part of its own.
  // Returns false if malformed.
  bool restore_record(std::string_view bytes);
  // The ids of the records to write or delete since clear_changed().
  const std::set<MqttEpoch>& changed() const { return changed_; }
  void clear_changed();

 private:
  struct ByKey {
    using is_transparent = void;
    bool operator()(const Record* a, const Record* b) const { return a->key < b->key; }
    bool operator()(const Record* a, const MqttSessionKey& b) const { return a->key < b; }
    bool operator()(const MqttSessionKey& a, const Record* b) const { return a < b->key; }
  };

  Record* find_mutable(const MqttSessionKey& key);
  queue::Outcome connect(SessionId sender, const MqttOperation& operation, Stamp now,
                         queue_group::PartChanges& changes);
  void update(Record& record, SessionId sender, const MqttOperation& operation, Stamp now,
              queue_group::PartChanges& changes);
  void drop_vhost(const MqttSessionKey& key, queue_group::PartChanges& changes);
  MqttStatus status_of(const Record& record, Stamp now) const;
  Record& add(Record record);
  void erase(const Record& record, queue_group::PartChanges& changes);
  void mark_changed(const Record& record, queue_group::PartChanges& changes);

  queue::Machine& machine_;
  std::map<MqttEpoch, Record> records_;
  RetainedFences fences_;
  // Derived from the records.
  absl::btree_set<Record*, ByKey> by_key_;
  std::size_t bytes_ = 0;
  // Not replicated.
  std::set<MqttEpoch> changed_;
  MqttEpoch stored_through_;  // no snapshot has a record with a higher id
};

}  // namespace warren::mqtt
