// Redirects: where the queues that have moved are now, for the clients of one reactor. A client
// keeps naming the group that it once looked up: for a consumer, an unacknowledged message, a large
// body or a transaction. Owned by MovingGroups; pure.
#pragma once

#include <algorithm>
#include <boost/container/flat_set.hpp>
#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "broker/base/clock.h"
#include "broker/queue/client_command.h"

namespace warren::service {

// Returns true if `matches(QueueId)` holds for a queue whose state the command changes.
template <typename Matches>
bool changes_queue(const queue::ClientCommand& command, Matches matches) {
  const auto check = [&matches]<typename Command>(const Command& one) -> bool {
    if constexpr (std::is_same_v<Command, queue::MoveStep> || std::is_same_v<Command, queue::Hold>)
      return false;
    else if constexpr (requires { one.queues; })
      return std::ranges::any_of(one.queues, matches);
    else if constexpr (requires { one.queue; })
      return matches(one.queue);
    else if constexpr (requires { one.restored_to; })
      return one.restored_to && matches(one.restored_to);
    else
      return false;
  };
  return std::visit(check, command);
}

class Redirects {
 public:
  using Addressed = boost::container::small_vector<std::pair<GroupId, queue::ClientCommand>, 1>;
  struct PartPlace {
    GroupId group;
    MessageId id;
    auto operator<=>(const PartPlace&) const = default;
  };

  // --- Queues. `former` is a group that clients may still name.
  void place(QueueId queue, GroupId former, GroupId group);
  void forget_queue(QueueId queue) { places_.erase(queue); }
  // False if everything that names this group is right.
  bool was_left(GroupId group) const { return left_.contains(group); }
  GroupId group_of(QueueId queue, GroupId named) const;

  // --- Consumers and parts of messages, which are named without their queue.
  void add_consumer(ConsumerNumber number, QueueId queue, std::uint64_t key);
  void forget_consumer(ConsumerNumber number);
  QueueId queue_of(ConsumerNumber number) const;  // none unless it was added
  void add_part(PartPlace from, PartPlace to, std::uint64_t key);
  // Each queue that has moved has its own copy of a part that it shared. A place may be repeated.
  std::vector<PartPlace> new_places_of(PartPlace part) const;
  // Forgets the key's consumers, parts and uploads.
  void forget_key(std::uint64_t key);

  // --- Commands.
  // False if readdress() would neither change nor record anything.
  bool concerns(GroupId named, const queue::ClientCommand& command) const;
  // Returns one command for each group that has some of its queues, and records which uploads are
  // open. Returns nothing if the command names a message by its id in a former group.
  Addressed readdress(GroupId named, queue::ClientCommand command, BootTime now);
  // True if the command continues or ends an upload that has begun.
  bool continues_upload(GroupId named, const queue::ClientCommand& command) const;
  // When the oldest open upload for the queue began.
  std::optional<BootTime> oldest_upload(QueueId queue) const;

 private:
  using QueueList = decltype(queue::Publish::queues);
  struct Upload {
    BootTime began{0};
    QueueList queues;
    // A group that it was redirected to may have another upload of the same message.
    std::vector<std::pair<GroupId, queue::UploadId>> ids;
  };
  using UploadKey = std::pair<queue::UploadId, GroupId>;  // as the client names it
  using MovedParts = std::multimap<PartPlace, PartPlace>;
  struct OfKey {
    std::vector<ConsumerNumber> consumers;
    std::vector<MovedParts::iterator> parts;
  };

  std::vector<std::pair<GroupId, QueueList>> split(const QueueList& queues, GroupId named) const;
  Addressed readdress_part(GroupId named, queue::Part part, BootTime now);
  Addressed readdress_publish(GroupId named, queue::Publish publish);

  boost::container::flat_set<GroupId> left_;
  boost::unordered_flat_map<QueueId, GroupId, std::hash<QueueId>> places_;
  std::map<ConsumerNumber, std::pair<QueueId, std::uint64_t>> consumers_;  // with the key
  MovedParts parts_;
  std::map<std::uint64_t, OfKey> by_key_;
  std::map<UploadKey, Upload> uploads_;
  std::uint32_t last_upload_ = 0;  // counts down, because channels count up
};

}  // namespace warren::service
