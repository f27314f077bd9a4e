#include "broker/tls/handshake.h"

#include <fmt/format.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <mutex>
#include <utility>

#include "broker/tls/context.h"
#include "broker/tls/handshake_pool.h"
#include "broker/tls/transport.h"

namespace warren::tls {

namespace {

namespace asio = boost::asio;
using boost::system::error_code;

constexpr Milliseconds connect_timeout{15'000};
// Longer than the round trip of a slow link. After it, a handshake gives way to a new one.
constexpr Milliseconds eviction_grace{1000};
constexpr Milliseconds eviction_check_period{100};

// State for the pool's threads. It can outlive the handshake, the socket and the executor.
struct Computation {
  void run() {
    result = session->advance_handshake();
    const std::lock_guard lock(mutex);
    if (resume) resume();
  }

  std::shared_ptr<Session> session;
  HandshakePool::Permit permit;
  Result<std::shared_ptr<const SessionInfo>> result;
  std::mutex mutex;
  std::function<void()> resume;
};

// Repeats receive(), compute() and send(). Only handlers of the executor own it, so it is destroyed
// before the executor is, and then stops the pool from posting.
class Handshake : public std::enable_shared_from_this<Handshake> {
 public:
  Handshake(Transport& transport, Session::MakeSsl make_ssl, ComputeOn place, HandshakeDone done)
      : transport_(transport), place_(place), done_(std::move(done)) {
    computation_->session =
        std::make_shared<Session>(transport.socket().native_handle(), std::move(make_ssl));
  }
  ~Handshake() {
    const std::lock_guard lock(computation_->mutex);
    computation_->resume = nullptr;
  }

  void start(Role role, Milliseconds timeout) {
    computation_->resume = [weak = weak_from_this(), executor = transport_.get_executor()] {
      asio::post(executor, [weak] {
        if (const auto self = weak.lock()) self->continue_with(&Handshake::send);
      });
    };
    timer_.expires_after(timeout);
    timer_.async_wait([self = shared_from_this(), timeout](error_code) {
      if (self->done_) self->abort(fmt::format("timed out after {} ms", timeout.count()));
    });
    needs_permit_ = role == Role::server;
    if (role == Role::client) return compute();
    wait(Transport::Socket::wait_read, &Handshake::receive);
  }

 private:
  using Step = void (Handshake::*)();

  void continue_with(Step step) {
    if (!done_) return;
    if (!transport_.is_open()) return abort("the connection was closed");
    (this->*step)();
  }

  void wait(Transport::Socket::wait_type direction, Step step) {
    transport_.socket().async_wait(
        direction, [self = shared_from_this(), step](error_code) { self->continue_with(step); });
  }

  void receive() {
    const error_code error = computation_->session->receive_handshake();
    if (error == asio::error::would_block)
      return wait(Transport::Socket::wait_read, &Handshake::receive);
    if (error)
      return abort(error == asio::error::eof ? "the peer closed the connection" : error.message());
    has_received_ = true;
    compute();
  }

  // The pool skips the step of a handshake that has timed out in its queue.
  void compute() {
    transport_.set_computing(true);
    if (place_ == ComputeOn::executor || !HandshakePool::shared().start_threads())
      return computation_->run();
    const auto step = [weak = std::weak_ptr(computation_)](HandshakePool::Permit permit = {}) {
      const auto computation = weak.lock();
      if (!computation) return;
      if (permit) computation->permit = std::move(permit);
      computation->run();
    };
    if (std::exchange(needs_permit_, false)) return HandshakePool::shared().begin(step);
    HandshakePool::shared().proceed(step);
  }

  void evict_if_stalled(Milliseconds delay) {
    eviction_timer_.expires_after(delay);
    eviction_timer_.async_wait([self = shared_from_this()](error_code) {
      if (!self->done_) return;
      if (self->transport_.is_computing() || !HandshakePool::shared().lacks_permits())
        return self->evict_if_stalled(eviction_check_period);
      self->computation_->permit = nullptr;  // at once, so that one new handshake evicts only one
      self->abort("the peer is slow, and the limit of concurrent handshakes is reached");
    });
  }

  void send() {
    transport_.set_computing(false);
    if (computation_->permit && !std::exchange(is_evictable_, true))
      evict_if_stalled(eviction_grace);
    const error_code error = computation_->session->flush();
    const auto& result = computation_->result;
    if (!result) return abort(result.error().text);
    if (error == asio::error::would_block)
      return wait(Transport::Socket::wait_write, &Handshake::send);
    if (error) return abort(error.message());
    if (!*result) return wait(Transport::Socket::wait_read, &Handshake::receive);
    transport_.set_session(computation_->session);
    finish(*result);
  }

  void abort(const std::string& reason) {
    transport_.close();
    finish(std::unexpected(HandshakeError{"TLS handshake failed: " + reason, !has_received_}));
  }

  void finish(const HandshakeResult& result) {
    timer_.cancel();
    eviction_timer_.cancel();
    std::exchange(done_, nullptr)(result);
  }

  Transport& transport_;  // valid while done_ is set
  const ComputeOn place_;
  HandshakeDone done_;
  asio::steady_timer timer_{transport_.get_executor()};
  asio::steady_timer eviction_timer_{transport_.get_executor()};
  const std::shared_ptr<Computation> computation_ = std::make_shared<Computation>();
  bool needs_permit_ = false, has_received_ = false, is_evictable_ = false;
};

}  // namespace

void async_accept(Transport& transport, const std::shared_ptr<ServerContext>& context,
                  HandshakeDone done) {
  const auto make_ssl = [context] { return context->make_ssl(); };
  std::make_shared<Handshake>(transport, make_ssl, ComputeOn::pool, std::move(done))
      ->start(Role::server, context->handshake_timeout());
}

void async_connect(Transport& transport, const ClientOptions& options, const std::string& host,
                   ComputeOn place, HandshakeDone done) {
  // The first request follows the last handshake message, and must not wait for its ACK.
  error_code ignored;
  transport.socket().set_option(asio::ip::tcp::no_delay(true), ignored);
  const auto make_ssl = [options, host] { return make_client_ssl(options, host); };
  std::make_shared<Handshake>(transport, make_ssl, place, std::move(done))
      ->start(Role::client, connect_timeout);
}

}  // namespace warren::tls
