#include "broker/protocols/amqp091/confirms.h"

#include <algorithm>

#include <utility>

namespace warren::amqp091 {

std::uint64_t Confirms::next() {
  slots_.push_back(Slot{});
  ++unanswered_;
  return first_ + slots_.size() - 1;
}

void Confirms::resolve(std::uint64_t tag, bool ack) {
  if (tag < first_ || tag - first_ >= slots_.size()) return;
  Slot& slot = slots_[tag - first_];
  if (!std::exchange(slot.waiting, false)) return;
  slot.nacked = !ack;
  resolved_.push_back(tag);
}

void Confirms::take_answers(std::vector<Answer>& answers) {
  // From the oldest on, a run of acks is one answer: everything up to its tag has been answered.
  std::uint64_t run = 0;
  std::uint64_t last = 0;
  auto end_run = [&] {
    if (run > 0) answers.push_back({last, run > 1, true});
    run = 0;
  };
  while (!slots_.empty() && !slots_.front().waiting) {
    Slot slot = slots_.front();
    if (!slot.answered && slot.nacked) end_run();
    slots_.pop_front();
    ++first_;
    if (slot.answered) continue;
    --unanswered_;
    if (slot.nacked) {
      answers.push_back({first_ - 1, false, false});
    } else {
      last = first_ - 1;
      ++run;
    }
  }
  end_run();
  std::erase_if(resolved_, [this](std::uint64_t tag) { return tag < first_; });
  std::sort(resolved_.begin(), resolved_.end());
  for (std::uint64_t tag : resolved_) {
    Slot& slot = slots_[tag - first_];
    slot.answered = true;
    --unanswered_;
    answers.push_back({tag, false, !slot.nacked});
  }
  resolved_.clear();
}

}  // namespace warren::amqp091
