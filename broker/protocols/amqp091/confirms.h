// Confirms: numbers the publishes of one channel from 1, and answers them with as few basic.ack and
// basic.nack as the order of their outcomes allows. Owned by Publishing; pure: its reactor.
// Source: RabbitMQ's confirm.select.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/base/fifo.h"

namespace warren::amqp091 {

class Confirms {
 public:
  struct Answer {
    std::uint64_t tag = 0;
    bool multiple = false;
    bool ack = true;
    bool operator==(const Answer&) const = default;
  };

  bool selected() const { return selected_; }
  void select() { selected_ = true; }

  // The number of the publish that arrives now; it waits for one outcome.
  std::uint64_t next();
  // Unknown numbers, and those that have an outcome, are ignored.
  void resolve(std::uint64_t tag, bool ack);

  // Appends the answers that can be given now.
  void take_answers(std::vector<Answer>& answers);
  bool has_answers() const { return !resolved_.empty(); }

  std::uint64_t unanswered() const { return unanswered_; }
  void rest() { slots_.shrink_to_fit(), resolved_.shrink_to_fit(); }

 private:
  struct Slot {
    bool waiting = true;
    bool nacked = false;
    bool answered = false;
  };

  bool selected_ = false;
  std::uint64_t first_ = 1;  // the number of slots_.front()
  Fifo<Slot> slots_;
  std::vector<std::uint64_t> resolved_;  // since the last answers
  std::uint64_t unanswered_ = 0;
};

}  // namespace warren::amqp091
