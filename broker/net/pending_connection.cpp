#include "broker/net/pending_connection.h"

#include <array>
#include <chrono>
#include <utility>

#include "broker/net/login_budget.h"
#include "broker/net/proxy_header.h"
#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"

namespace warren::net {

namespace {

constexpr std::size_t max_refusals_logged_per_second = 20;  // by each reactor

void log_refusal(const ConnectionInfo& info, std::string_view reason) {
  thread_local BootTime second_ends{0};
  thread_local std::size_t count = 0;
  if (const BootTime now = runtime::boot_now(); now >= second_ends) {
    second_ends = now + std::chrono::seconds(1);
    count = 0;
  }
  if (++count > max_refusals_logged_per_second) return;
  runtime::log_warning("closing connection {}: {}{}", info.name(0), reason,
                       count == max_refusals_logged_per_second
                           ? " (further failures in this second are not logged)"
                           : "");
}

}  // namespace

PendingConnection::PendingConnection(runtime::Scheduler& reactor, Stream stream,
                                     ConnectionSlot slot, Handshakes handshakes, Ready ready)
    : stream_(std::move(stream)),
      slot_(std::move(slot)),
      handshakes_(std::move(handshakes)),
      ready_(std::move(ready)),
      timer_(reactor) {}

// A client that sends nothing costs little here, so it does not compete with the others.
void PendingConnection::start_when_admitted(Milliseconds timeout) {
  timer_.start(timeout,
               [this] { refuse("too many other clients are logging in", stream_.lacks_input(1)); });
  stream_.async_wait(Stream::Direction::read, [self = shared_from_this()](const auto&) {
    if (self->slot_.login_ticket()->admit([self] { self->on_admitted(); })) self->on_admitted();
  });
}

void PendingConnection::on_admitted() {
  timer_.cancel();
  if (ready_) start();
}

void PendingConnection::start() {
  if (!handshakes_.proxy_header_timeout) return start_handshakes();
  timer_.start(*handshakes_.proxy_header_timeout,
               [this] { refuse("the PROXY header did not arrive in time", header_.empty()); });
  await_header();
}

void PendingConnection::await_header() {
  stream_.async_wait(Stream::Direction::read,
                     [self = shared_from_this()](const auto&) { self->read_header(); });
}

// It peeks first, because the bytes after the header must stay in the socket.
void PendingConnection::read_header() {
  std::array<char, max_proxy_header_bytes> buffer;
  boost::system::error_code error;
  const std::size_t available = stream_.try_peek(buffer, error), consumed = header_.size();
  if (error == boost::asio::error::would_block) return await_header();
  if (error) return refuse("the PROXY header is incomplete", header_.empty());
  const ParsedProxyHeader parsed = parse_proxy_header(header_.append(buffer.data(), available));
  if (!parsed) return refuse(parsed.error(), false);
  const std::size_t count = *parsed ? (*parsed)->size - consumed : available;
  if (stream_.try_read({buffer.data(), count}, error) != count)
    return refuse("the PROXY header is incomplete", false);
  if (!*parsed) return await_header();
  timer_.cancel();
  stream_.use_addresses(**parsed);
  start_handshakes();
}

void PendingConnection::start_handshakes() {
  if (!handshakes_.tls) return start_upgrade();
  auto on_done = [self = shared_from_this()](const tls::HandshakeResult& result) {
    if (result) return self->start_upgrade();
    self->refuse(result.error().text, result.error().peer_was_silent);
  };
  stream_.accept_tls(handshakes_.tls, std::move(on_done));
}

void PendingConnection::start_upgrade() {
  if (!handshakes_.upgrade) return finish();
  timer_.start(handshakes_.upgrade->request_timeout, [this] {
    refuse("the WebSocket request did not arrive in time", request_.empty());
  });
  await_request();
}

void PendingConnection::await_request() {
  stream_.async_wait(Stream::Direction::read,
                     [self = shared_from_this()](const auto&) { self->read_request(); });
}

void PendingConnection::read_request() {
  std::array<char, websocket::max_request_bytes> buffer;
  boost::system::error_code error;
  request_.append(buffer.data(), stream_.try_read(buffer, error));
  if (error == boost::asio::error::would_block) return await_request();
  if (error) return refuse("the WebSocket request is incomplete", request_.empty());
  // A client that sends MQTT or TLS to this port would otherwise wait for the timeout.
  const bool may_be_http = request_[0] >= 'A' && request_[0] <= 'Z';
  if (may_be_http && !request_.contains(websocket::end_of_request) &&
      request_.size() <= websocket::max_request_bytes)
    return await_request();
  timer_.cancel();
  answer_request();
}

// The socket of a new connection has room for the whole response.
void PendingConnection::answer_request() {
  auto answer = websocket::answer_upgrade(request_, *handshakes_.upgrade, stream_.info());
  const std::string& response = answer ? answer->response : answer.error().response;
  const boost::asio::const_buffer buffer(response.data(), response.size());
  boost::system::error_code error;
  const std::size_t written = stream_.try_write({&buffer, 1}, error);
  if (!answer) return refuse(answer.error().reason, false);
  if (written < response.size()) return refuse("cannot answer the WebSocket request", false);
  stream_.set_info(std::move(answer->info));
  finish();
}

void PendingConnection::finish() {
  std::exchange(ready_, nullptr)(std::move(stream_), std::move(slot_));
}

void PendingConnection::refuse(std::string_view reason, bool peer_was_silent) {
  if (ready_ && !peer_was_silent) log_refusal(stream_.info(), reason);
  close();
}

void PendingConnection::close() {
  if (!std::exchange(ready_, nullptr)) return;
  stream_.close();
  slot_.release();
}

}  // namespace warren::net
