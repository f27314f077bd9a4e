#include "broker/perf/producer.h"

#include <algorithm>
#include <utility>

#include "broker/amqp_codec/properties.h"

namespace warren::perf {

namespace {
constexpr std::size_t unsent_limit = 1 << 20;  // bytes; without confirms the socket sets the pace
constexpr std::size_t batch_limit = 256;       // messages of one time stamp
constexpr std::int64_t min_sleep_ns = 50'000;  // bounds the timer's cost at very high rates
constexpr std::size_t key_digits = 10;
}  // namespace

std::string Producer::encoded_properties() const {
  amqp::BasicProperties properties;
  properties.delivery_mode = options_.durable ? 2 : 1;
  amqp::FieldTable headers;
  if (options_.delay_ms > 0) headers.add("x-delay", static_cast<std::int64_t>(options_.delay_ms));
  if (options_.keys > 0) headers.add("key", std::string(key_digits, '0'));
  if (!headers.empty()) properties.headers = std::move(headers);
  return amqp::encode_properties(properties);
}

// The key is the last header, and only the delivery mode follows it.
void Producer::draw_key(std::string& properties) {
  auto key = std::uniform_int_distribution<std::uint32_t>(0, options_.keys - 1)(random_);
  for (std::size_t digit = 0; digit < key_digits; ++digit, key /= 10)
    properties[properties.size() - 2 - digit] = static_cast<char>('0' + key % 10);
}

void Producer::start() {
  stopped_ = false;
  schedule_.start(now_ns());
  schedule_.set_blocked(false);
  pump();
}

void Producer::on_failure(const std::string& reason) {
  if (!std::exchange(stopped_, true)) tally_.failure = "producer: " + reason;
}

void Producer::close() {
  stopped_ = true;
  timer_.cancel();
  connection().close();
}

void Producer::wait_for_next_message() {
  if (std::exchange(timer_is_set_, true)) return;
  const std::int64_t sleep_ns = std::max(min_sleep_ns, schedule_.due_ns(published_) - now_ns());
  timer_.expires_after(std::chrono::nanoseconds(sleep_ns));
  timer_.async_wait([this](boost::system::error_code error) {
    if (error || stopped_) return;
    timer_is_set_ = false;
    pump();
  });
}

bool Producer::has_room() const {
  if (stopped_ || connection().unsent_bytes() >= unsent_limit || !has_credit()) return false;
  if (limit_ > 0 && published_ == limit_) return false;
  return options_.confirm_window == 0 || unconfirmed_ < options_.confirm_window;
}

bool Producer::may_publish(std::int64_t now) const {
  return has_room() && schedule_.due_ns(published_) <= now;
}

void Producer::pump() {
  for (std::int64_t now = now_ns(); may_publish(now); now = now_ns()) {
    for (std::size_t i = 0; i < batch_limit && may_publish(now); ++i)
      publish(schedule_.timestamp_ns(published_, now));
  }
  finish_frame();
  const bool blocked = !has_room();  // until a confirm or a finished write calls this again
  schedule_.set_blocked(blocked);
  connection().flush();
  if (!blocked) wait_for_next_message();
}

void Producer::publish(std::int64_t timestamp_ns) {
  write(bodies_.next(timestamp_ns));
  ++published_;
  ++tally_.published;
  if (options_.confirm_window == 0) return;
  ++unconfirmed_;
  sent_.push_back(timestamp_ns);
}

void Producer::confirm_one(std::int64_t& sent, std::int64_t now, bool ack) {
  if (sent == 0) return;
  tally_.confirm.add(static_cast<std::uint64_t>(now - sent));
  ++(ack ? tally_.confirmed : tally_.nacked);
  --unconfirmed_;
  sent = 0;
}

void Producer::on_confirm(std::uint64_t first, std::uint64_t last, bool ack) {
  if (last >= first_tag_ + sent_.size()) return;
  const std::int64_t now = now_ns();
  for (std::uint64_t tag = std::max(first, first_tag_); tag <= last; ++tag)
    confirm_one(sent_[tag - first_tag_], now, ack);
  while (!sent_.empty() && sent_.front() == 0) {
    sent_.pop_front();
    ++first_tag_;
  }
}

}  // namespace warren::perf
