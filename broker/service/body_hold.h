// BodyHold: the large body that a conversation is being sent from a stream. The stream keeps it
// meanwhile, whatever its retention says: a content that was begun has no other end. One at a time,
// owned by the conversation; pure: its reactor. docs/decisions/0011-streams.md.
#pragma once

#include <iterator>
#include <set>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue/client_command.h"
#include "broker/queue/delivery.h"
#include "broker/service/command_batch.h"
#include "broker/service/fifo.h"

namespace warren::service {

class BodyHold {
 public:
  static bool is_needed(const queue::Delivery& delivery) {
    return delivery.offset && !delivery.parts.empty();
  }

  // Asked for, or granted.
  bool active() const { return name_.value != 0; }
  bool waits() const { return !waiting_.empty(); }
  bool waits_for(queue::UploadId answer) const { return waits() && answer == name_; }
  bool waits_for(ConsumerNumber consumer) const {
    return waits() && waiting_.front().consumer == consumer;
  }

  // The delivery waits until the group has answered. REQUIRES: none is active.
  void ask(CommandBatch& batch, queue::Hold command, GroupId group, queue::Delivery delivery,
           BootTime until) {
    group_ = group;
    name_ = command.name;
    until_ = until;
    add(std::move(delivery));
    batch.add(group, command);
  }
  // It waits too: its consumer's come in order, and large bodies of streams one after another.
  bool is_before(const queue::Delivery& delivery) const {
    return waits() && (readers_.contains(delivery.consumer) || is_needed(delivery));
  }
  void add(queue::Delivery delivery) {
    readers_.insert(delivery.consumer);
    waiting_.push_back(std::move(delivery));
  }
  // All that waited, before what `deliveries` has; first what the hold was asked for.
  void answered(Fifo<queue::Delivery>& deliveries) {
    deliveries.insert(deliveries.begin(), std::move_iterator(waiting_.begin()),
                      std::move_iterator(waiting_.end()));
    waiting_.clear();
    readers_.clear();
  }
  // Nobody takes so long over a body, but who does not read on: the stream is not to wait for ever.
  bool overdue(BootTime now) const { return active() && !waits() && now >= until_; }
  void drop(CommandBatch& batch, queue::Origin origin) {
    if (active()) batch.add(group_, queue::DropUpload{origin, std::exchange(name_, {})});
  }

 private:
  GroupId group_;
  queue::UploadId name_;  // none: no hold
  BootTime until_{0};
  Fifo<queue::Delivery> waiting_;
  std::set<ConsumerNumber> readers_;  // whose they are
};

}  // namespace warren::service
