#include "broker/net/pending_connection.h"

#include <array>
#include <chrono>
#include <utility>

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
                                     ConnectionSlot slot, std::shared_ptr<tls::ServerContext> tls,
                                     Ready ready)
    : stream_(std::move(stream)),
      slot_(std::move(slot)),
      tls_(std::move(tls)),
      ready_(std::move(ready)),
      timer_(reactor) {}

void PendingConnection::start_with_proxy_header(Milliseconds timeout) {
  timer_.start(timeout,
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
  if (tls_) return start_handshake();
  finish();
}

void PendingConnection::start_handshake() {
  stream_.accept_tls(tls_, [self = shared_from_this()](const tls::HandshakeResult& result) {
    if (result) return self->finish();
    self->refuse(result.error().text, result.error().peer_was_silent);
  });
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
