#include "broker/perf/protocols/callback_connection.h"

#include <fmt/format.h>

#include <utility>

#include "broker/amqp_client/blocking_channel.h"
#include "broker/perf/connection_options.h"

namespace warren::perf {

CallbackConnection::CallbackConnection(boost::asio::io_context& io, Tally& tally)
    : BasicConnection(io.get_executor(), {.normal_bytes = read_bytes}), io_(io), tally_(tally) {}

std::string CallbackConnection::connect(const amqp_client::Uri& uri, Handlers handlers) {
  handlers_ = std::move(handlers);
  address_ = fmt::format("{}:{}", uri.host, uri.port);
  if (const auto resolved = amqp_client::open_blocking(io_, *this, uri); !resolved)
    fail(resolved.error());
  return tally_.failure;
}

void CallbackConnection::send_heartbeats(std::string frame, std::chrono::milliseconds interval) {
  heartbeat_ = std::move(frame);
  schedule_heartbeat({.interval = interval});
}

void CallbackConnection::parse(std::string_view& unread) {
  while (!unread.empty() && !is_paused()) {
    const std::size_t used = handlers_.on_input(unread);
    if (used == 0) return;
    unread.remove_prefix(used);
  }
}

void CallbackConnection::on_read() {
  if (handlers_.on_progress) handlers_.on_progress();
}

void CallbackConnection::on_written(std::size_t) {
  if (unsent_bytes() == 0 && handlers_.on_progress) handlers_.on_progress();
}

void CallbackConnection::on_closed(const amqp_client::CloseReason& reason) {
  if (tally_.failure.empty()) tally_.failure = fmt::format("{}: {}", address_, reason.cause);
}

}  // namespace warren::perf
