#include "broker/amqp_client/amqp10_connection.h"

#include <fmt/format.h>

#include <algorithm>
#include <random>
#include <utility>

namespace warren::amqp_client {

namespace {

std::chrono::milliseconds heartbeat_interval_for(std::chrono::milliseconds idle_timeout) {
  constexpr std::chrono::milliseconds shortest{50}, longest{10'000};
  return idle_timeout.count() == 0 ? longest : std::clamp(idle_timeout / 2, shortest, longest);
}

}  // namespace

Amqp10Connection::Amqp10Connection(const boost::asio::any_io_executor& executor, Options options,
                                   Handlers handlers)
    : BasicConnection(executor, options.read_sizes),
      options_(std::move(options.handshake)),
      handlers_(std::move(handlers)),
      container_id_(fmt::format("{}-{:08x}", options_.product, std::random_device()())),
      frames_(output()),
      link_(frames_, std::move(options.link), handlers_.link) {}

void Amqp10Connection::write_greeting(const Uri& uri) {
  handshake_.emplace(uri, options_, container_id_, frames_);
}

void Amqp10Connection::write_heartbeat() {
  if (!has_sent_close_) frames_.heartbeat();
}

void Amqp10Connection::parse(std::string_view& unread) {
  if (handshake_) continue_handshake(unread);
  while (!handshake_ && !is_paused()) {
    std::string_view rest = unread;
    const auto next = amqp10::read_frame(rest, options_.max_frame_size);
    if (!next) return close_because(text_of(next.error()));
    if (!*next) return;
    if (!(*next)->performative.is_null()) handle(**next);
    if (!is_paused()) unread = rest;
  }
}

void Amqp10Connection::continue_handshake(std::string_view& unread) {
  const auto is_complete = handshake_->read(unread);
  if (!is_complete) return fail(is_complete.error());
  if (!*is_complete) return;
  const auto interval = heartbeat_interval_for(handshake_->broker_idle_timeout());
  handshake_.reset();
  schedule_heartbeat({interval, static_cast<int>(2 * Amqp10Handshake::idle_timeout / interval)});
  if (!link_.attach(container_id_)) close_because("the address does not fit the broker's frames");
}

void Amqp10Connection::handle(const amqp10::Frame& frame) {
  const amqp10::Descriptor kind = frame.performative.descriptor();
  const bool is_closing = state() == State::closing;
  if (kind == amqp10::Descriptor::close)
    return close_because(reason_in<amqp10::Close>(frame.performative,
                                                  is_closing ? "closed" : "closed by the broker"));
  // Only the broker's end shows that the session has processed all dispositions.
  if (is_closing) return kind == amqp10::Descriptor::end ? send_close() : void();
  const auto handled = link_.handle(frame);
  if (!handled) return close_because(handled.error());
  if (!*handled) pause();
  if (state() == State::opening && link_.is_ready()) set_open();
}

void Amqp10Connection::send_close() {
  if (!std::exchange(has_sent_close_, true)) frames_.write(0, amqp10::Close{});
  flush();
}

void Amqp10Connection::close_because(const std::string& reason) {
  send_close();
  fail(reason);
}

void Amqp10Connection::on_read() {
  if (handlers_.on_read) handlers_.on_read();
}

void Amqp10Connection::on_written(std::size_t bytes) {
  if (handlers_.on_written) handlers_.on_written(bytes);
}

}  // namespace warren::amqp_client
