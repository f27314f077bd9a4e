#include "broker/queue_group/reconciler.h"

#include <algorithm>
#include <utility>

#include "broker/base/codec.h"
#include "broker/catalog/arguments.h"
#include "broker/catalog/queue_settings.h"

namespace warren::queue_group {

Reconciler::Reconciler(const Led& group, std::shared_ptr<const catalog::Snapshot> catalog)
    : group_(group), catalog_(std::move(catalog)) {}

void Reconciler::on_catalog(std::shared_ptr<const catalog::Snapshot> catalog,
                            const catalog::Effects& effects) {
  const bool new_policies = catalog->policies() != catalog_->policies();
  catalog_ = std::move(catalog);
  if (new_policies) {
    policies_.begin();
    for (const auto& [queue, settings] : creating_)
      policies_.add(queue);
  }
  // By a new policy a queue that nobody has used may expire.
  if (new_policies || effects.unknown) {
    certain_ = false;
    compared_at_.reset();
  }
  for (const catalog::QueueMade& made : effects.queues_made)
    if (made.group == group_.id)
      if (const catalog::QueueInfo* info = catalog_->queue(made.queue)) create_expiring(*info);
  for (const catalog::QueueGone& gone : effects.queues_gone)
    if (gone.group == group_.id &&
        (group_.machine().find(gone.queue) != nullptr || creating_.contains(gone.queue)))
      to_remove_.insert(gone.queue);
  for (const catalog::IncarnationEnded& ended : effects.incarnations_ended)
    if (SessionId session{ended.node, ended.incarnation}; !group_.state.ledger().ended(session))
      to_end_.insert(session);
}

void Reconciler::on_applied(const QueueApplied& applied) {
  for (QueueId queue : applied.queues.configured)
    policies_.add(queue);
  std::erase_if(creating_, [&machine = group_.machine()](const auto& item) {
    return machine.find(item.first) != nullptr || machine.was_removed(item.first);
  });
  for (SessionId session : applied.ended)
    to_end_.erase(session);
  for (QueueId queue : applied.queues.sealed)
    group_.tell(QueueSealed{queue});
}

// It may be ended in the catalog already, and nobody says so again.
void Reconciler::meet(SessionId session) {
  if (session.incarnation.value > catalog_->index().value) return;
  const catalog::NodeInfo* node = catalog_->node(session.node);
  const bool ended = node == nullptr || node->incarnation > session.incarnation ||
                     (node->incarnation == session.incarnation && node->dead);
  if (ended && !group_.state.ledger().ended(session)) to_end_.insert(session);
}

// Not a catalog from before the deletes that the group has forgotten: a node that restarts may have
// such a one for a while.
bool Reconciler::may_resolve(CatalogIndex index) const {
  return std::max(index, group_.machine().forgotten()) <= catalog_->index();
}

bool Reconciler::is_coming(CatalogIndex index, QueueId queue) {
  if (!may_resolve(index)) return true;
  const catalog::QueueInfo* info = catalog_->queue(queue);
  if (info == nullptr || info->group != group_.id || group_.machine().was_removed(queue))
    return false;
  if (!creating_.contains(queue)) to_create_.insert(queue);
  return true;
}

const queue::Settings* Reconciler::touch(QueueId queue, QueueEntry& entry) {
  if (const queue::QueueRecord* record = group_.machine().find(queue)) return &record->settings;
  if (auto known = creating_.find(queue); known != creating_.end()) return &known->second;
  if (group_.machine().was_removed(queue)) return nullptr;
  const catalog::QueueInfo* info = catalog_->queue(queue);
  if (info == nullptr || info->group != group_.id) return nullptr;
  queue::Settings& settings = creating_[queue] =
      catalog::queue_settings(*info, *catalog_->policies());
  ByteWriter octets;
  settings.encode(octets);
  entry.creates.push_back({queue, octets.take()});
  entry.policies_at = catalog_->policies()->changed();
  return &settings;
}

std::string Reconciler::name_of(QueueId queue) const {
  const catalog::QueueInfo* info = catalog_->queue(queue);
  return info == nullptr ? "" : " '" + info->name + "' in vhost '" + info->vhost + "'";
}

// Its time runs though nobody ever comes back to it: the node that declared it may be gone.
void Reconciler::create_expiring(const catalog::QueueInfo& info) {
  if (info.group != group_.id || !may_resolve(CatalogIndex())) return;
  // The slow checks come last: there may be a hundred thousand queues.
  const catalog::PolicyBook& policies = *catalog_->policies();
  if (!policies.set("expires") && !catalog::find_argument(info.arguments, "x-expires")) return;
  const queue::Machine& machine = group_.machine();
  if (machine.find(info.id) != nullptr || creating_.contains(info.id) ||
      machine.was_removed(info.id))
    return;
  if (catalog::queue_settings(info, policies).expires_ms) to_create_.insert(info.id);
}

// Once a term, and after a catalog that came as a snapshot: the catalog may have changed while
// nobody here saw it. Repeated until the catalog here is as new as what the group knows.
void Reconciler::compare_all() {
  certain_ = may_resolve(CatalogIndex());
  const auto index = catalog_->index().value;
  group_.machine().for_each_queue([&](const queue::QueueRecord& record) {
    if (record.id.value > index)
      certain_ = false;
    else if (catalog_->queue(record.id) == nullptr)
      to_remove_.insert(record.id);
    else if (record.sealed)
      group_.tell(QueueSealed{record.id});
  });
  if (certain_)
    catalog_->visit_queues([this](const catalog::QueueInfo& info) {
      create_expiring(info);
      // A forced recovery may have lost its deletion.
      if (info.group == group_.id && group_.machine().was_removed(info.id))
        group_.tell(QueueSealed{info.id});
    });
  const auto check = [&](SessionId session) {
    certain_ = certain_ && session.incarnation.value <= index;
    meet(session);
  };
  std::ranges::for_each(group_.state.ledger().sessions(), check);
  group_.machine().for_each_touch([&](SessionId session, QueueId) { check(session); });
}

bool Reconciler::look(QueueEntry& entry) {
  if (!certain_ && std::exchange(compared_at_, catalog_->index()) != catalog_->index())
    compare_all();
  // A node that restarts may for a while have policies that the group has left behind.
  const CatalogIndex known = catalog_->policies()->changed();
  if (known < group_.machine().policies_at()) return false;
  for (QueueCreate& change : policies_.look(group_.machine(), *catalog_))
    entry.configures.push_back(std::move(change));
  if (!entry.configures.empty()) entry.policies_at = known;
  return policies_.busy();
}

void Reconciler::add_facts(QueueEntry& entry) {
  for (QueueId queue : std::exchange(to_create_, {}))
    touch(queue, entry);
  for (SessionId session : std::exchange(to_end_, {}))
    entry.ended.push_back(session);
  for (QueueId queue : std::exchange(to_remove_, {}))
    entry.removed.push_back({queue, catalog_->index()});
  if (entry.empty() || floor_ <= std::exchange(forgetting_, floor_)) return;
  if (group_.machine().remembers_removed(floor_)) entry.forget_removed = floor_;
}

}  // namespace warren::queue_group
