#include "broker/shovel/dry_probe.h"

namespace warren::shovel {

namespace {

constexpr std::chrono::milliseconds stream_dry_after{100};
// A queue takes back a delivery that crosses the cancel, so it gets longer than a stream.
constexpr std::chrono::milliseconds queue_dry_after{1000};
// Of a queue that has messages and no other consumer.
constexpr int most_silent_questions = 30;

}  // namespace

DryProbe::Step DryProbe::next(Time now, std::uint64_t arrived, std::uint64_t could_reach) {
  if (state_ == State::asked || now < judge_at_) return Step::wait;
  const bool is_answered = state_ == State::answered;
  const int silent = is_answered && arrived == last_.arrived ? last_.silent + 1 : 0;
  if (is_answered && arrived < last_.could_reach && silent >= patience_) return Step::dry;
  state_ = State::asked;
  last_ = {arrived, could_reach, silent};
  return Step::ask;
}

void DryProbe::on_counts(Time now, std::uint64_t messages, std::uint64_t consumers) {
  state_ = State::answered;
  judge_at_ = now + queue_dry_after;
  // Who asks is a consumer. RabbitMQ gives two zeros for a quorum queue that is late with its own.
  const bool may_have_more = messages > 0 || consumers == 0;
  if (!may_have_more)
    patience_ = 0;
  else
    patience_ = has_rivals_ || consumers > 1 ? 1 : most_silent_questions;
}

void DryProbe::on_answer(Time now) {
  state_ = State::answered;
  judge_at_ = now + stream_dry_after;
  patience_ = 0;
}

}  // namespace warren::shovel
