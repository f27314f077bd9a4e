#include "broker/perf/producer.h"

#include <algorithm>
#include <utility>

#include "broker/amqp_codec/properties.h"

namespace warren::perf {

namespace {
constexpr std::size_t unsent_limit = 1 << 20;  // bytes; without confirms the socket sets the pace
constexpr std::size_t batch_limit = 256;       // messages of one time stamp
constexpr std::int64_t min_sleep_ns = 50'000;  // bounds the timer's cost at very high rates
}  // namespace

std::string Producer::open(const Uri& uri, std::string queue) {
  queue_ = std::move(queue);
  amqp::BasicProperties properties;
  properties.delivery_mode = options_.durable ? 2 : 1;
  if (options_.delay_ms > 0)
    properties.headers =
        amqp::FieldTable{{"x-delay", static_cast<std::int64_t>(options_.delay_ms)}};
  properties_ = amqp::encode_properties(properties);
  if (const auto opened = channel_.open(uri); !opened) return opened.error();
  if (options_.confirm_window == 0) return {};
  const auto selected = channel_.call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
  return selected ? std::string() : selected.error();
}

void Producer::start() {
  schedule_.start(now_ns());
  const auto on_written = [this](std::size_t) {
    if (channel_.connection().unsent_bytes() == 0) pump();
  };
  const auto on_closed = [this](const amqp_client::CloseReason& reason) {
    if (!stopped_) tally_.failure = "producer: " + reason.cause;
    stopped_ = true;
  };
  channel_.start({.on_frame = [this](const amqp::Frame& frame) { on_frame(frame); },
                  .on_written = on_written,
                  .on_closed = on_closed});
  pump();
}

void Producer::close() {
  stopped_ = true;
  timer_.cancel();
  channel_.connection().close();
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
  if (stopped_ || channel_.connection().unsent_bytes() >= unsent_limit) return false;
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
  const bool blocked = !has_room();  // until a confirm or a finished write calls this again
  schedule_.set_blocked(blocked);
  channel_.connection().flush();
  if (!blocked) wait_for_next_message();
}

void Producer::publish(std::int64_t timestamp_ns) {
  amqp::BasicPublish publish;
  publish.exchange = options_.exchange;
  publish.routing_key = queue_;
  amqp::FrameWriter& writer = channel_.connection().writer();
  writer.method(amqp_client::data_channel, publish);
  writer.content(amqp_client::data_channel, properties_, bodies_.next(timestamp_ns));
  ++published_;
  ++tally_.published;
  if (options_.confirm_window == 0) return;
  ++unconfirmed_;
  sent_.push_back(timestamp_ns);
}

void Producer::on_frame(const amqp::Frame& frame) {
  if (frame.type != amqp::FrameType::method) return;  // a returned message's content
  const auto method = amqp::decode_method(frame.payload);
  if (!method) return;
  if (const auto* ack = std::get_if<amqp::BasicAck>(&*method)) {
    on_confirm(ack->delivery_tag, ack->multiple, true);
  } else if (const auto* nack = std::get_if<amqp::BasicNack>(&*method)) {
    on_confirm(nack->delivery_tag, nack->multiple, false);
  } else if (const auto* close = std::get_if<amqp::ChannelClose>(&*method)) {
    tally_.failure = "producer: " + close->reply_text;
    stopped_ = true;
  }
}

void Producer::confirm_one(std::int64_t& sent, std::int64_t now, bool ack) {
  if (sent == 0) return;
  tally_.confirm.add(static_cast<std::uint64_t>(now - sent));
  ++(ack ? tally_.confirmed : tally_.nacked);
  --unconfirmed_;
  sent = 0;
}

void Producer::on_confirm(std::uint64_t tag, bool multiple, bool ack) {
  if (tag < first_tag_ || tag >= first_tag_ + sent_.size()) return;
  const std::int64_t now = now_ns();
  const std::size_t last = tag - first_tag_;
  for (std::size_t i = multiple ? 0 : last; i <= last; ++i)
    confirm_one(sent_[i], now, ack);
  while (!sent_.empty() && sent_.front() == 0) {
    sent_.pop_front();
    ++first_tag_;
  }
  pump();
}

}  // namespace warren::perf
