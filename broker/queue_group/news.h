// GroupNews: all that groups tell the programs of a node, in one ordered list. Nothing reaches a
// program by another way, so no answer overtakes an older delivery. Plain values.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "broker/base/result.h"
#include "broker/queue/client_command.h"
#include "broker/queue_group/questions.h"

namespace warren::queue_group {

// Names a question: a key of the reactor that asked, and a number.
using Ticket = queue::Origin;

namespace news {

struct Outcomes {
  std::vector<queue::CommandOutcome> outcomes;
};
struct Delivered {
  std::vector<queue::Delivery> deliveries;
};
struct Answered {
  std::uint64_t number = 0;  // of its ticket
  Result<Answer> answer;
};
struct Cancelled {
  ConsumerNumber consumer;
};
// The key holds these no longer.
struct Refused {
  QueueId queue;
  std::vector<queue::Held> held;
};
// For every reactor: may publishers go on?
struct Room {
  GroupId group;
  bool writable = false;
};

}  // namespace news

struct News {
  std::uint64_t key = 0;  // that it is for
  std::variant<news::Outcomes, news::Delivered, news::Answered, news::Cancelled, news::Refused,
               news::Room>
      what;
};

struct GroupNews {
  std::vector<News> items;

  // A key's outcomes in a row are one item.
  void add(const queue::CommandOutcome& outcome) {
    const std::uint64_t key = outcome.origin.channel;
    if (items.empty() || items.back().key != key ||
        !std::holds_alternative<news::Outcomes>(items.back().what))
      items.push_back({key, news::Outcomes()});
    std::get<news::Outcomes>(items.back().what).outcomes.push_back(outcome);
  }
  void answer(Ticket ticket, Result<Answer> answer) {
    items.push_back({ticket.channel, news::Answered{ticket.tag, std::move(answer)}});
  }
};

}  // namespace warren::queue_group
