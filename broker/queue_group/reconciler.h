// Reconciler: decides what a group must commit to agree with the catalog: queues to create,
// configure and remove, and sessions to end. Applying never reads a catalog, so only the leader
// does. A part of QueueLeader; pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "broker/catalog/catalog.h"
#include "broker/queue_group/leader_config.h"
#include "broker/queue_group/policy_watch.h"

namespace warren::queue_group {

class Reconciler {
 public:
  Reconciler(const Led& group, std::shared_ptr<const catalog::Snapshot> catalog);

  void on_catalog(std::shared_ptr<const catalog::Snapshot> catalog,
                  const catalog::Effects& effects);
  // Every member's catalog has passed this index.
  void set_floor(CatalogIndex floor) { floor_ = std::max(floor_, floor); }
  void on_applied(const QueueApplied& applied);
  void meet(SessionId session);  // for the first time in this term

  // Is the catalog here new enough for the ids of a node that knew `index`?
  bool may_resolve(CatalogIndex index) const;
  // Of a queue that is not in the group. One that is defined is created for this. False: it is
  // gone.
  bool is_coming(CatalogIndex index, QueueId queue);
  // The queue's settings by the time that the entry's commands run; null: it is gone. Valid until
  // the next entry is applied.
  const queue::Settings* touch(QueueId queue, QueueEntry& entry);
  // " 'name' in vhost 'vhost'" for the text of an error; empty: it is deleted.
  std::string name_of(QueueId queue) const;
  Error gone(QueueId queue) const { return {ReplyCode::not_found, "no queue" + name_of(queue)}; }

  // Each turn. True: more is due at once.
  bool look(QueueEntry& entry);
  bool has_facts() const { return !to_create_.empty() || !to_remove_.empty() || !to_end_.empty(); }
  // As the entry's last: what is in no hurry goes only with something else.
  void add_facts(QueueEntry& entry);

 private:
  void compare_all();
  void create_expiring(const catalog::QueueInfo& info);

  const Led& group_;
  std::shared_ptr<const catalog::Snapshot> catalog_;
  std::map<QueueId, queue::Settings> creating_;  // proposed in this term, not applied yet
  std::set<QueueId> to_create_, to_remove_;
  std::set<SessionId> to_end_;
  PolicyWatch policies_;
  bool certain_ = false;  // compare_all() has seen a catalog as new as the group
  std::optional<CatalogIndex> compared_at_;
  CatalogIndex floor_;
  CatalogIndex forgetting_;  // the floor by which removed queues were looked through last
};

}  // namespace warren::queue_group
