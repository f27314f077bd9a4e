#include "broker/protocols/amqp091/link.h"

#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <boost/container/small_vector.hpp>
#include <span>
#include <utility>

namespace warren::amqp091 {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr std::size_t most_pieces = 64;  // of one write; the system takes more, and gains nothing
constexpr Milliseconds probe_every{2000};

bool has_left(Socket& peer) {
  pollfd asked{peer.native_handle(), POLLRDHUP, 0};
  return peer.is_open() && ::poll(&asked, 1, 0) > 0;
}

}  // namespace

Link::Link(Hub& hub, Socket socket, Output& output)
    : reactor_(hub.reactor),
      socket_(std::move(socket)),
      input_(hub.settings, hub.input_octets),
      output_(output) {
  error_code ignored;
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  socket_.set_option(asio::socket_base::keep_alive(true), ignored);
}

void Link::start(std::weak_ptr<Owner> owner) {
  owner_ = std::move(owner);
  read();
}

void Link::read() {
  if (!socket_.is_open() || std::exchange(reading_, true)) return;
  if (resting_) {
    input_.drop();
    return socket_.async_wait(Socket::wait_read, [this, owner = owner_.lock()](error_code) {
      reading_ = resting_ = false;
      read();
    });
  }
  const std::span<char> room = input_.make_room();
  socket_.async_read_some(asio::buffer(room.data(), room.size()),
                          [this, owner = owner_.lock()](error_code error, std::size_t count) {
                            on_read(*owner, error, count);
                          });
}

void Link::on_read(Owner& owner, error_code error, std::size_t count) {
  reading_ = false;
  if (error == asio::error::operation_aborted && resting_) return read();
  if (error) return owner.on_broken("closed by the client");
  resting_ = false;
  received_octets_ += count;
  ++calls_.reads;
  input_.add(count);
  heartbeat_.on_received(reactor_.now());
  owner.on_input();
}

void Link::write() {
  if (output_.size() == 0) return;
  std::array<amqp::OutputBuffer::Piece, most_pieces> pieces;
  boost::container::small_vector<asio::const_buffer, 4> buffers(output_.begin_write(pieces));
  if (buffers.empty()) return;
  for (std::size_t i = 0; i < buffers.size(); ++i)
    buffers[i] = asio::const_buffer(pieces[i].data, pieces[i].size);
  socket_.async_write_some(buffers,
                           [this, owner = owner_.lock()](error_code error, std::size_t count) {
                             output_.end_write(count);
                             ++calls_.writes;
                             if (error) return owner->on_broken(error.message());
                             heartbeat_.on_sent(reactor_.now());
                             owner->on_written();
                           });
}

void Link::hang_up() {
  error_code ignored;
  socket_.shutdown(Socket::shutdown_send, ignored);
}

void Link::close() {
  error_code ignored;
  socket_.close(ignored);
  output_.close();
}

// The end of a blocked connection stands behind octets that are not read. But a host answers octets
// for a closed socket with a reset, and clients take a heartbeat at any time. Without that probe
// the alarm may last for ever: by a queue that goes with this connection.
void Link::watch(BootTime now, Watch how) {
  if (how.blocked && has_left(socket_)) return owner_.lock()->on_broken("closed by the client");
  if (output_.awaits_reader()) notice_life(now);
  const Heartbeat::Verdict verdict = heartbeat_.check(now, how.excused);
  if (verdict == Heartbeat::Verdict::peer_gone)
    return owner_.lock()->on_broken("missed heartbeats from client");
  // Behind octets that are not taken it would tell nothing.
  if (!how.beats || output_.size() > 0) return;
  const bool probes = how.blocked && now - probed_at_ >= probe_every;
  if (probes) probed_at_ = now;
  if (probes || verdict == Heartbeat::Verdict::send) output_.heartbeat();
}

// Of a peer that is not read, because it does not read: its host tells whether octets come from it,
// and whether it takes any.
void Link::notice_life(BootTime now) {
  int waiting = 0, untaken = 0;
  if (::ioctl(socket_.native_handle(), FIONREAD, &waiting) != 0 ||
      ::ioctl(socket_.native_handle(), SIOCOUTQ, &untaken) != 0)
    return;
  heartbeat_.on_progress(received_octets_ + static_cast<std::uint64_t>(waiting),
                         output_.sent_octets() - static_cast<std::uint64_t>(untaken), now);
}

// Most connections are idle most of the time. The read is cancelled, for it has the input buffer.
bool Link::rest_if_quiet() {
  const std::uint64_t moved = received_octets_ + output_.sent_octets();
  if (std::exchange(moved_octets_, moved) != moved || (resting_ && rested_octets_ == moved))
    return false;
  if (!reading_ || output_.size() > 0 || !input_.unread().empty()) return false;
  rested_octets_ = moved;
  output_.rest();
  error_code ignored;
  if (!std::exchange(resting_, true)) socket_.cancel(ignored);
  return true;
}

}  // namespace warren::amqp091
