#include "broker/net/buffered_stream.h"

#include <algorithm>
#include <array>
#include <boost/container/small_vector.hpp>
#include <optional>
#include <span>
#include <utility>

#include "broker/base/check.h"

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

BufferedStream::BufferedStream(Stream stream, runtime::Reactor& reactor, InputBudget& budget,
                               Milliseconds stall_timeout)
    : reactor_(reactor), stream_(std::move(stream)), input_(budget), output_(stall_timeout) {
  stream_.enable_keep_alive();
}

void BufferedStream::start(std::weak_ptr<Owner> owner) {
  owner_ = std::move(owner);
  read();
}

void BufferedStream::resume(const std::shared_ptr<Owner>& owner, std::string_view received) {
  owner_ = owner;
  const std::span<char> room = input_.make_room(0);
  CHECK(received.size() <= room.size(), "{} bytes were received", received.size());
  on_read(*owner, {}, received.copy(room.data(), room.size()));
}

Stream BufferedStream::release() {
  CHECK(!reading_ && !output_.is_writing());
  return std::move(stream_);
}

void BufferedStream::read() {
  if (!stream_.is_open() || std::exchange(reading_, true)) return;
  std::shared_ptr<Owner> owner = owner_.lock();
  if (idle_) {
    input_.release();
    return stream_.async_wait(Stream::Direction::read,
                              [this, owner = std::move(owner)](error_code) {
                                reading_ = idle_ = false;
                                read();
                              });
  }
  const std::span<char> room =
      input_.make_room(input_.is_scarce() ? owner->partial_frame_bytes() : 0);
  stream_.async_read_some(room,
                          [this, owner = std::move(owner)](error_code error, std::size_t count) {
                            on_read(*owner, error, count);
                          });
}

void BufferedStream::on_read(Owner& owner, error_code error, std::size_t count) {
  reading_ = false;
  if (error == asio::error::operation_aborted && idle_) return read();
  if (error) return owner.on_broken(closed_by_client);
  idle_ = false;
  counters_.received_bytes += count;
  ++counters_.reads;
  input_.add(count);
  heartbeat_.on_received(reactor_.now());
  owner.on_input();
}

bool BufferedStream::write() {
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
                             if (error) return owner->on_broken(error.message());
                             heartbeat_.on_sent(reactor_.now());
                             owner->on_written();
                           });
  return true;
}

void BufferedStream::pause() {
  if (!reading_ && input_.is_scarce()) input_.release();
}

// Without the limit, a thousand stalled clients exhaust the kernel's memory for TCP, and their
// sockets then take far less than their buffer sizes suggest.
std::size_t BufferedStream::scarce_send_room() {
  return stream_.limit_unsent_bytes(scarce_unsent_bytes);
}

void BufferedStream::close() {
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
  traffic_at_release_ = traffic;
  output_.buffer().shrink();
  if (!std::exchange(idle_, true)) stream_.interrupt();
  return true;
}

}  // namespace warren::net
