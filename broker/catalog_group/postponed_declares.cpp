#include "broker/catalog_group/postponed_declares.h"

#include <algorithm>
#include <utility>

#include "broker/catalog/names.h"

namespace warren::catalog_group {

namespace {
// By then a process that is back has told the cluster so, and its former queues are gone.
constexpr Milliseconds return_grace{2000};
}  // namespace

// The other node whose local queue has that name; none: there is none.
NodeId PostponedDeclares::other_host_of(const catalog::DeclareQueue& command,
                                        const catalog::Snapshot& catalog) const {
  const auto* queue = catalog.queue(command.vhost, command.name);
  if (queue == nullptr || !is_local(queue->group)) return NodeId();
  const NodeId host = node_of_local(queue->group);
  return host == self_ ? NodeId() : host;
}

bool PostponedDeclares::postpone(const catalog::Command& command, Done<catalog::Outcome>& done,
                                 const catalog::Snapshot& catalog, BootTime now) {
  const auto* declare = std::get_if<catalog::DeclareQueue>(&command);
  const NodeId host = declare != nullptr ? other_host_of(*declare, catalog) : NodeId();
  // A refusal is known only after the next try to connect, and a client may be quicker.
  if (!host || look_(host) == Host::reached) return false;
  // Of those who want it for themselves the last has it: the others may have gone meanwhile, being
  // one client that tries again.
  std::erase_if(waiting_, [&](const Declare& other) {
    const catalog::DeclareQueue& first = other.command;
    if (!first.exclusive || !declare->exclusive) return false;
    if (first.vhost != declare->vhost || first.name != declare->name) return false;
    catalog::Outcome locked;
    locked.error = catalog::queue_locked(first.name, first.vhost);
    other.done(locked);
    return true;
  });
  waiting_.push_back(
      {*declare, std::move(done), now + dead_after_ + 2 * return_grace, now + return_grace});
  return true;
}

std::vector<PostponedDeclares::Declare> PostponedDeclares::take_due(
    const catalog::Snapshot& catalog, BootTime now) {
  std::vector<Declare> due;
  for (Declare& one : std::exchange(waiting_, {})) {
    const NodeId host = now < one.deadline ? other_host_of(one.command, catalog) : NodeId();
    if (host && look_(host) == Host::refuses) one.until = now + return_grace;
    (host && now < one.until ? waiting_ : due).push_back(std::move(one));
  }
  return due;
}

}  // namespace warren::catalog_group
