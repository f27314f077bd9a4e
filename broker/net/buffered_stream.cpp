#include "broker/net/buffered_stream.h"

#include <algorithm>
#include <array>
#include <boost/container/small_vector.hpp>
#include <optional>
#include <span>
#include <utility>

#include "broker/base/check.h"
#include "broker/net/login_budget.h"
#include "broker/net/websocket/frame_reader.h"
#include "broker/net/websocket/frame_writer.h"

namespace warren::net {

namespace {

namespace asio = boost::asio;
using boost::system::error_code;

constexpr std::size_t max_write_pieces = 64;  // more are allowed, but are no faster
constexpr Milliseconds blocked_probe_period{2000};
// A quarter of a large body's part, which is fetched again for each write while memory is scarce.
constexpr int scarce_unsent_bytes = 256 << 10;
constexpr std::string_view closed_by_client = "client unexpectedly closed TCP connection";

}  // namespace

struct BufferedStream::WebSocket {
  WebSocket(OutputQueue& output, websocket::Messages messages) : writer(output, messages) {}

  websocket::FrameReader reader;
  websocket::FrameWriter writer;
};

BufferedStream::BufferedStream(Stream stream, runtime::Reactor& reactor, InputBudget& budget,
                               Milliseconds stall_timeout)
    : reactor_(reactor), stream_(std::move(stream)), input_(budget), output_(stall_timeout) {
  stream_.enable_keep_alive();
  if (info().websocket)
    websocket_ = std::make_unique<WebSocket>(output_, info().websocket_messages);
}

BufferedStream::~BufferedStream() = default;

void BufferedStream::start(std::weak_ptr<Owner> owner) {
  owner_ = std::move(owner);
  read();
}

void BufferedStream::resume(const std::shared_ptr<Owner>& owner, std::string_view received) {
  owner_ = owner;
  const std::span<char> room = input_.make_room(0);
  CHECK(received.size() <= room.size(), "{} bytes were received", received.size());
  on_read(*owner, {}, room.first(received.copy(room.data(), room.size())));
}

Stream BufferedStream::release() {
  CHECK(!reading_ && !output_.is_writing());
  return std::move(stream_);
}

void BufferedStream::read() {
  if (!stream_.is_open() || std::exchange(reading_, true)) return;
  std::shared_ptr<Owner> owner = owner_.lock();
  // Like the end of a TCP stream, this is reported after the owner has handled all earlier input.
  if (websocket_ && websocket_->reader.end())
    return reactor_.post([owner = std::move(owner), reason = websocket_->reader.end()->reason] {
      owner->on_broken(reason);
    });
  if (idle_) {
    input_.release();
    return stream_.async_wait(Stream::Direction::read,
                              [this, owner = std::move(owner)](error_code) {
                                reading_ = idle_ = false;
                                read();
                              });
  }
  const std::span<char> room = make_room(owner);
  if (room.empty()) return;
  // Until they are handled, bytes stay in the socket, where awaits_input() looks for them.
  if (login_ticket_) [[unlikely]]
    return stream_.async_wait(Stream::Direction::read,
                              [this, room, owner = std::move(owner)](error_code error) {
                                const std::size_t count = error ? 0 : stream_.try_read(room, error);
                                if (error != asio::error::would_block)
                                  return on_read(*owner, error, room.first(count));
                                reading_ = false;
                                read();
                              });
  stream_.async_read_some(
      room, [this, room, owner = std::move(owner)](error_code error, std::size_t count) {
        on_read(*owner, error, room.first(count));
      });
}

std::span<char> BufferedStream::make_room(const std::shared_ptr<Owner>& owner) {
  if (!login_ticket_) [[likely]]
    return input_.make_room(input_.is_scarce() ? owner->partial_frame_bytes() : 0);
  const std::size_t capacity = input_.least_capacity(owner->partial_frame_bytes());
  const bool is_reserved = login_ticket_->reserve_input(capacity, [this, owner] {
    reading_ = false;
    read();
  });
  return is_reserved ? input_.make_room_with(capacity) : std::span<char>();
}

void BufferedStream::on_logged_in() {
  std::exchange(login_ticket_, nullptr)->release();
}

// While a full buffer waits for memory, the rest of its frame can arrive in the socket.
bool BufferedStream::awaits_input() {
  if (!reading_) return false;
  const std::size_t unread = input_.unread().size();
  const std::size_t frame = unread == input_.capacity() ? owner_.lock()->partial_frame_bytes() : 0;
  return stream_.lacks_input(frame > unread ? frame - unread : 1);
}

void BufferedStream::on_read(Owner& owner, error_code error, std::span<char> bytes) {
  reading_ = false;
  if (error == asio::error::operation_aborted && idle_) return read();
  if (error) return owner.on_broken(closed_by_client);
  idle_ = false;
  counters_.received_bytes += bytes.size();
  ++counters_.reads;
  heartbeat_.on_received(reactor_.now());
  if (websocket_) return read_websocket_frames(owner, bytes);
  input_.add(bytes.size());
  owner.on_input();
}

void BufferedStream::read_websocket_frames(Owner& owner, std::span<char> bytes) {
  const std::size_t payload_bytes = websocket_->reader.decode(bytes);
  input_.add(payload_bytes, bytes.size() - payload_bytes);
  if (std::optional<std::string> ping = websocket_->reader.take_ping()) {
    websocket_->writer.queue_pong(*std::move(ping));
    write_websocket_frames();
  }
  if (payload_bytes == 0) return read();
  owner.on_input();
}

bool BufferedStream::write() {
  if (websocket_) return write_websocket_frames();
  if (output_.size() == 0) return false;
  std::array<OutputQueue::Buffer::Piece, max_write_pieces> pieces;
  boost::container::small_vector<asio::const_buffer, 4> buffers(output_.begin_write(pieces));
  if (buffers.empty()) return false;
  for (std::size_t i = 0; i < buffers.size(); ++i)
    buffers[i] = asio::const_buffer(pieces[i].data, pieces[i].size);
  stream_.async_write_some(buffers,
                           [this, owner = owner_.lock()](error_code error, std::size_t count) {
                             output_.end_write(count);
                             ++counters_.writes;
                             if (error) return owner->on_write_failed(error.message());
                             heartbeat_.on_sent(reactor_.now());
                             owner->on_written();
                           });
  return true;
}

bool BufferedStream::write_websocket_frames() {
  if (!websocket_->writer.begin_batch()) return false;
  continue_websocket_write();
  return true;
}

void BufferedStream::continue_websocket_write() {
  auto on_written = [this, owner = owner_.lock()](error_code error, std::size_t count) {
    websocket::FrameWriter& writer = websocket_->writer;
    const std::uint64_t sent_before = output_.sent_bytes();
    writer.advance(error ? writer.unwritten().size() : count);
    ++counters_.writes;
    if (error) return owner->on_write_failed(error.message());
    if (!writer.unwritten().empty()) return continue_websocket_write();
    // The client's protocol does not see a pong, so that does not replace a heartbeat.
    if (output_.sent_bytes() > sent_before) heartbeat_.on_sent(reactor_.now());
    owner->on_written();
    if (writer.has_pong()) write_websocket_frames();
  };
  const std::string_view bytes = websocket_->writer.unwritten();
  stream_.async_write_some(asio::const_buffer(bytes.data(), bytes.size()), std::move(on_written));
}

// Closing never waits for the client, so the frame is lost if the socket is full.
void BufferedStream::send_websocket_close() {
  const auto& end = websocket_->reader.end();
  const std::string frame =
      websocket_->writer.close(end ? end->code : websocket::CloseCode::normal);
  const asio::const_buffer buffer(frame.data(), frame.size());
  error_code ignored;
  if (!frame.empty()) stream_.try_write({&buffer, 1}, ignored);
}

void BufferedStream::pause() {
  if (!reading_ && input_.is_scarce()) input_.release();
}

// Without the limit, a thousand stalled clients exhaust the kernel's memory for TCP, and their
// sockets then take far less than their buffer sizes suggest.
std::size_t BufferedStream::scarce_send_room() {
  return stream_.limit_unsent_bytes(scarce_unsent_bytes);
}

void BufferedStream::shutdown_send() {
  if (websocket_) send_websocket_close();
  stream_.shutdown_send();
}

void BufferedStream::close() {
  if (websocket_) send_websocket_close();
  stream_.close();
  output_.close();
}

// When a blocked client disconnects, its FIN may be stuck behind bytes that are not being read. So
// it is probed with heartbeats, which a closed socket answers with a reset. Otherwise the alarm
// could last forever, if its cause is a queue that is deleted with this connection.
bool BufferedStream::check_peer(BootTime now, Conditions conditions) {
  if (conditions.blocked && stream_.peer_has_closed()) {
    owner_.lock()->on_broken(closed_by_client);
    return false;
  }
  if (conditions.awaiting_reader) record_kernel_progress(now);
  if (output_.size() > 0) output_.check_stall(now, stream_.unacknowledged_bytes().value_or(0));
  const Heartbeat::Verdict verdict = heartbeat_.check(now, conditions.throttled);
  if (verdict == Heartbeat::Verdict::peer_gone) {
    owner_.lock()->on_broken("missed heartbeats from client");
    return false;
  }
  // A heartbeat would only wait behind the queued output.
  if (!conditions.heartbeats_allowed || output_.size() > 0) return false;
  const bool probes = conditions.blocked && now - probed_at_ >= blocked_probe_period;
  if (probes) probed_at_ = now;
  return probes || verdict == Heartbeat::Verdict::send;
}

// The peer's heartbeats are not being read, but the kernel's queues show whether it is active.
void BufferedStream::record_kernel_progress(BootTime now) {
  const std::optional<std::size_t> unread = stream_.unread_bytes();
  const std::optional<std::size_t> unacknowledged = stream_.unacknowledged_bytes();
  if (!unread || !unacknowledged) return;
  // With the overhead of TLS, more bytes can be unacknowledged than the protocol has sent.
  const std::uint64_t sent = std::max<std::uint64_t>(output_.sent_bytes(), *unacknowledged);
  heartbeat_.on_progress(counters_.received_bytes + *unread, sent - *unacknowledged, now);
}

// The pending read refers to the input buffer, so it is interrupted and replaced by a wait.
bool BufferedStream::release_buffers_if_idle() {
  const std::uint64_t traffic = counters_.received_bytes + output_.sent_bytes();
  if (std::exchange(traffic_at_check_, traffic) != traffic) return false;
  if (idle_ && traffic_at_release_ == traffic) return false;
  if (!reading_ || output_.size() > 0 || !input_.unread().empty()) return false;
  if (websocket_) {
    if (!websocket_->writer.unwritten().empty()) return false;
    websocket_->writer.shrink();
  }
  traffic_at_release_ = traffic;
  output_.buffer().shrink();
  if (!std::exchange(idle_, true)) stream_.interrupt();
  return true;
}

}  // namespace warren::net
