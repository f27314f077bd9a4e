#include "broker/shovel/transfer/drain_detector.h"

namespace warren::shovel {

namespace {

constexpr std::chrono::milliseconds stream_delivery_wait{100};
// A queue requeues a delivery that races with basic.cancel, so wait longer than for a stream.
constexpr std::chrono::milliseconds queue_delivery_wait{1000};
// Applies to a queue that has messages and no other consumer.
constexpr int max_silent_probes = 30;

}  // namespace

DrainDetector::Step DrainDetector::next(Time now, std::uint64_t arrived,
                                        std::uint64_t credit_limit) {
  if (state_ == State::probing || now < decide_at_) return Step::wait;
  const bool is_answered = state_ == State::answered;
  const int silent = is_answered && arrived == last_.arrived ? last_.silent + 1 : 0;
  if (is_answered && arrived < last_.credit_limit && silent >= allowed_silent_probes_)
    return Step::drained;
  state_ = State::probing;
  last_ = {arrived, credit_limit, silent};
  return Step::probe;
}

void DrainDetector::on_counts(Time now, std::uint64_t messages, std::uint64_t consumers) {
  state_ = State::answered;
  decide_at_ = now + queue_delivery_wait;
  // The prober is itself a consumer, so a count of 0 consumers is wrong. RabbitMQ reports two zeros
  // when a quorum queue does not respond in time.
  const bool may_have_more = messages > 0 || consumers == 0;
  if (!may_have_more)
    allowed_silent_probes_ = 0;
  else
    allowed_silent_probes_ = has_other_consumers_ || consumers > 1 ? 1 : max_silent_probes;
}

void DrainDetector::on_reply(Time now) {
  state_ = State::answered;
  decide_at_ = now + stream_delivery_wait;
  allowed_silent_probes_ = 0;
}

}  // namespace warren::shovel
