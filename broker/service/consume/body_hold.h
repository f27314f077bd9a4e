// BodyHold: pins the large body that is being sent to a channel from a stream. The stream keeps the
// body regardless of its retention, because a content that has begun must be completed. One at a
// time, owned by the channel; pure: its reactor. docs/internals/decisions/0011-streams.md.
#pragma once

#include <iterator>
#include <set>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/fifo.h"
#include "broker/base/ids.h"
#include "broker/queue/client_command.h"
#include "broker/queue/delivery.h"
#include "broker/service/publish/command_batch.h"

namespace warren::service {

class BodyHold {
 public:
  static bool is_needed(const queue::Delivery& delivery) {
    return delivery.offset && !delivery.parts.empty();
  }

  // True if a hold is requested or granted.
  bool active() const { return name_.value != 0; }
  bool waits() const { return !waiting_.empty(); }
  bool waits_for(queue::UploadId answer) const { return waits() && answer == name_; }
  bool waits_for(ConsumerNumber consumer) const {
    return waits() && waiting_.front().consumer == consumer;
  }

  // Requests a hold. The delivery waits until the group has answered. REQUIRES: no hold is active.
  void ask(CommandBatch& batch, queue::Hold command, GroupId group, queue::Delivery delivery,
           BootTime until) {
    group_ = group;
    name_ = command.name;
    until_ = until;
    add(std::move(delivery));
    batch.add(group, command);
  }
  // True if the delivery must wait too: each consumer's deliveries stay in order, and large bodies
  // from streams are sent one at a time.
  bool is_before(const queue::Delivery& delivery) const {
    return waits() && (readers_.contains(delivery.consumer) || is_needed(delivery));
  }
  void add(queue::Delivery delivery) {
    readers_.insert(delivery.consumer);
    waiting_.push_back(std::move(delivery));
  }
  // Moves all waiting deliveries to the front of `deliveries`, starting with the one that the hold
  // was requested for.
  void answered(Fifo<queue::Delivery>& deliveries) {
    deliveries.insert(deliveries.begin(), std::move_iterator(waiting_.begin()),
                      std::move_iterator(waiting_.end()));
    waiting_.clear();
    readers_.clear();
  }
  // Only a client that has stopped reading takes this long, and the stream must not wait forever.
  bool overdue(BootTime now) const { return active() && !waits() && now >= until_; }
  void drop(CommandBatch& batch, queue::Origin origin) {
    if (active()) batch.add(group_, queue::DropUpload{origin, std::exchange(name_, {})});
  }

 private:
  GroupId group_;
  queue::UploadId name_;  // none: no hold
  BootTime until_{0};
  Fifo<queue::Delivery> waiting_;
  std::set<ConsumerNumber> readers_;  // the consumers of waiting_
};

}  // namespace warren::service
