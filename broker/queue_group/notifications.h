// Notifications: everything that groups report to a node's clients, in one ordered list. Nothing
// reaches a client any other way, so a reply never overtakes an earlier delivery. Plain values.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "broker/base/result.h"
#include "broker/queue/client_command.h"
#include "broker/queue_group/queries.h"

namespace warren::queue_group {

// Identifies a query: a channel key of the reactor that sent it, and a number.
using Ticket = queue::Origin;

namespace notification {

struct Outcomes {
  std::vector<queue::CommandOutcome> outcomes;
};
struct Delivered {
  std::vector<queue::Delivery> deliveries;
};
struct Answered {
  std::uint64_t number = 0;  // the number in the query's ticket
  Result<Answer> answer;
};
struct Cancelled {
  ConsumerNumber consumer;
};
// The leader sends a consumer of a stream queue nothing more below this offset.
struct Positioned {
  ConsumerNumber consumer;
  Ordinal next;
};
// The channel no longer holds these messages.
struct Refused {
  QueueId queue;
  std::vector<queue::Held> held;
};
// Tells every reactor whether publishers to the group may continue.
struct Room {
  GroupId group;
  bool writable = false;
};

}  // namespace notification

struct Notification {
  std::uint64_t key = 0;  // the channel that it is for
  std::variant<notification::Outcomes, notification::Delivered, notification::Answered,
               notification::Cancelled, notification::Refused, notification::Room,
               notification::Positioned>
      what;
};

struct Notifications {
  std::vector<Notification> items;

  // Consecutive outcomes for the same key are merged into one item.
  void add(const queue::CommandOutcome& outcome) {
    const std::uint64_t key = outcome.origin.channel;
    if (items.empty() || items.back().key != key ||
        !std::holds_alternative<notification::Outcomes>(items.back().what))
      items.push_back({key, notification::Outcomes()});
    std::get<notification::Outcomes>(items.back().what).outcomes.push_back(outcome);
  }
  void answer(Ticket ticket, Result<Answer> answer) {
    items.push_back({ticket.channel, notification::Answered{ticket.tag, std::move(answer)}});
  }
};

}  // namespace warren::queue_group
