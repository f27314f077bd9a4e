#include "broker/net/listener.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/connect_pair.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <optional>
#include <utility>

#include "broker/base/check.h"
#include "broker/net/acceptor.h"
#include "broker/net/login_budget.h"
#include "broker/net/pending_connection.h"
#include "broker/runtime/log.h"
#include "broker/runtime/timer.h"

namespace warren::net {

namespace {

constexpr Milliseconds accept_retry_delay{250};
constexpr Milliseconds drain_poll_period{10};

// What a connection holds at most before its login, without a large frame.
std::size_t bytes_before_login(bool has_tls, bool is_websocket) {
  if (has_tls) return 56u << 10;
  return is_websocket ? 32u << 10 : 16u << 10;
}

void close_connections(const ConnectionSet& set) {
  for (const std::shared_ptr<Connection>& connection : set.connections())
    connection->close();
}

}  // namespace

Result<std::shared_ptr<Listener>> Listener::open(const std::vector<runtime::Reactor*>& reactors,
                                                 ListenerOptions options,
                                                 std::shared_ptr<ConnectionLimiter> limiter,
                                                 ConnectionFactory factory) {
  std::shared_ptr<Listener> listener(
      new Listener(reactors, std::move(options), std::move(limiter), std::move(factory)));
  Result<Acceptors> acceptors = listener->bind(listener->endpoints_);
  if (!acceptors) return std::unexpected(acceptors.error());
  for (std::size_t i = 0; i < listener->endpoints_.size(); ++i)
    listener->ports_.push_back((*acceptors)[i]->port());
  listener->first_reactor().post(
      [listener, acceptors = *std::move(acceptors)] { listener->start(acceptors); });
  return listener;
}

Listener::Listener(const std::vector<runtime::Reactor*>& reactors, ListenerOptions options,
                   std::shared_ptr<ConnectionLimiter> limiter, ConnectionFactory factory)
    : options_(std::move(options)),
      limiter_(std::move(limiter)),
      factory_(std::move(factory)),
      endpoints_(options_.endpoints) {
  CHECK(!reactors.empty() && (!options_.evicts_idle || reactors.size() == 1));
  for (runtime::Reactor* reactor : reactors)
    workers_.push_back({*reactor, std::make_shared<ConnectionSet>(limiter_)});
}

Result<Listener::Acceptors> Listener::bind(const std::vector<Endpoint>& endpoints) const {
  boost::asio::io_context& io = first_reactor().io();
  Acceptors acceptors;
  for (const Endpoint& endpoint : endpoints) {
    Result<Acceptor> acceptor = Acceptor::open(io, endpoint, options_.backlog);
    if (!acceptor) {
      for (const std::shared_ptr<Acceptor>& opened : acceptors)
        opened->close();
      return std::unexpected(acceptor.error());
    }
    if (!options_.log_name.empty())
      runtime::log_info("started {}{} listener on {}{}", options_.log_name,
                        endpoint.tls ? " TLS" : "", endpoint.address,
                        endpoint.is_path() ? "" : fmt::format(":{}", acceptor->port()));
    acceptors.push_back(std::make_shared<Acceptor>(*std::move(acceptor)));
  }
  for (std::size_t i = 0; i < endpoints.size(); ++i)
    if (endpoints[i].also_ipv6_loopback)
      if (auto acceptor = acceptors[i]->open_ipv6_loopback(io))
        acceptors.push_back(std::make_shared<Acceptor>(*std::move(acceptor)));
  return acceptors;
}

Result<void> Listener::add(const Endpoint& endpoint) {
  Result<Acceptors> acceptors = bind({endpoint});
  if (!acceptors) return std::unexpected(acceptors.error());
  first_reactor().post([self = shared_from_this(), endpoint, acceptors = *std::move(acceptors)] {
    self->endpoints_.push_back(endpoint);
    self->start(acceptors);
  });
  return {};
}

Result<Stream::Socket> Listener::connect_in_process(const boost::asio::any_io_executor& client,
                                                    std::string host) {
  boost::asio::local::stream_protocol::socket client_end(client), server_end(first_reactor().io());
  boost::system::error_code error;
  boost::asio::local::connect_pair(client_end, server_end, error);
  // The kernel's buffers count against a container's memory, but the memory alarm cannot see them.
  // At their default size, a thousand busy shovels hold over 200 MiB there.
  const boost::asio::socket_base::send_buffer_size buffer_size(24 << 10);
  if (!error) client_end.set_option(buffer_size, error);
  if (!error) server_end.set_option(buffer_size, error);
  if (error) return fail(ReplyCode::internal_error, "cannot create a socket: " + error.message());
  first_reactor().post(
      [self = shared_from_this(), socket = std::move(server_end),
       host = std::move(host)]() mutable { self->admit_in_process(std::move(socket), host); });
  return Stream::Socket(std::move(client_end));
}

// Moves the socket to the next reactor in turn.
void Listener::admit_in_process(Stream::Socket socket, const std::string& host) {
  const std::size_t worker = next_worker_++ % workers_.size();
  Stream::Socket moved(workers_[worker].reactor.io());
  boost::system::error_code error;
  const int descriptor = socket.release(error);
  if (error) return;
  moved.assign({AF_UNIX, 0}, descriptor, error);
  if (error) return void(::close(descriptor));
  admit(Stream(std::move(moved),
               {.host = host, .peer_host = "localhost", .loopback = true, .in_process = true}),
        nullptr, worker);
}

void Listener::start(const Acceptors& acceptors) {
  for (const std::shared_ptr<Acceptor>& acceptor : acceptors) {
    if (suspended_) {
      acceptor->close();
      continue;
    }
    acceptors_.push_back(acceptor);
    accept(acceptor);
  }
}

void Listener::accept(const std::shared_ptr<Acceptor>& acceptor) {
  const std::size_t worker = next_worker_++ % workers_.size();
  acceptor->accept(workers_[worker].reactor.io(),
                   [self = shared_from_this(), acceptor, worker](Acceptor::Accepted stream) {
                     if (!acceptor->is_open()) return;
                     if (!stream) return self->retry_later(acceptor, stream.error().message());
                     self->accept_error_logged_ = false;
                     if (acceptor->permits(stream->info()))
                       self->admit(*std::move(stream), acceptor->tls_context(), worker);
                     self->accept(acceptor);
                   });
}

// The process is probably out of descriptors. Retrying at once would only keep the reactor busy.
void Listener::retry_later(const std::shared_ptr<Acceptor>& acceptor, const std::string& error) {
  if (!std::exchange(accept_error_logged_, true) && !options_.log_name.empty())
    runtime::log_error("cannot accept a new {} connection: {}", options_.log_name, error);
  const auto timer = std::make_shared<runtime::Timer>(first_reactor());
  timer->start(accept_retry_delay, [self = shared_from_this(), acceptor, timer] {
    if (acceptor->is_open()) self->accept(acceptor);
  });
}

void Listener::admit(Stream stream, const TlsContext& tls, std::size_t worker) {
  std::optional<Admission> admission = limiter_->admit();
  if (!admission && options_.evicts_idle && workers_[worker].connections->evict_longest_idle())
    admission = limiter_->admit();
  if (!admission) {
    if (!options_.log_name.empty())
      runtime::log_warning(
          "connection limit reached: closed a new connection without an answer ({} are open, {} "
          "are being refused). Check warren.max_connections and the limit on open files",
          limiter_->count(Admission::within_limit), limiter_->count(Admission::over_limit));
    return;
  }
  if (worker == 0) return prepare(std::move(stream), tls, *admission, worker);
  workers_[worker].reactor.post(
      [self = shared_from_this(), stream = std::move(stream), tls, admission, worker]() mutable {
        self->prepare(std::move(stream), tls, *admission, worker);
      });
}

void Listener::prepare(Stream stream, const TlsContext& tls, Admission admission,
                       std::size_t worker) const {
  std::shared_ptr<LoginTicket> ticket;
  if (!options_.login_budgets.empty() && !stream.info().in_process)
    ticket = options_.login_budgets.at(worker)->add(
        bytes_before_login(tls != nullptr, options_.upgrade != nullptr));
  const bool is_admitted = !ticket || ticket->is_admitted();
  ConnectionSlot slot(workers_[worker].connections, admission, ticket);
  const bool from_proxy = std::ranges::any_of(options_.proxies, [&](const auto& network) {
    return network.contains(stream.info().peer_host);
  });
  if (is_admitted && !tls && !from_proxy && !options_.upgrade)
    return start_connection(worker, std::move(stream), std::move(slot));
  const ConnectionSet::Id id = slot.id();
  const auto pending = std::make_shared<PendingConnection>(
      workers_[worker].reactor, std::move(stream), std::move(slot),
      PendingConnection::Handshakes{
          from_proxy ? std::optional(options_.proxy_header_timeout) : std::nullopt, tls,
          options_.upgrade},
      std::bind_front(&Listener::start_connection, shared_from_this(), worker));
  workers_[worker].connections->attach(id, pending);
  if (is_admitted) return pending->start();
  pending->start_when_admitted(options_.admission_timeout);
}

void Listener::start_connection(std::size_t worker, Stream stream, ConnectionSlot slot) const {
  const ConnectionSet::Id id = slot.id();
  workers_[worker].connections->attach(id, factory_(std::move(stream), std::move(slot), worker));
}

void Listener::stop_accepting() {
  first_reactor().assert_here();
  suspended_ = true;
  for (const std::shared_ptr<Acceptor>& acceptor : std::exchange(acceptors_, {}))
    acceptor->close();
}

void Listener::close() {
  stop_accepting();
  close_connections(*workers_.front().connections);
  for (std::size_t i = 1; i < workers_.size(); ++i)
    workers_[i].reactor.post([set = workers_[i].connections] { close_connections(*set); });
}

void Listener::suspend(std::function<void()> done) {
  first_reactor().post([self = shared_from_this(), done = std::move(done)] {
    self->stop_accepting();
    done();
  });
}

void Listener::resume(std::function<void(Result<void>)> done) {
  first_reactor().post([self = shared_from_this(), done = std::move(done)] {
    self->stop_accepting();
    const Result<Acceptors> acceptors = self->bind(self->endpoints_);
    if (!acceptors) return done(std::unexpected(acceptors.error()));
    self->suspended_ = false;
    self->start(*acceptors);
    done({});
  });
}

// The workers are told only after the suspension, so that no accepted connection can reach its
// reactor later than this request does.
void Listener::drain(std::function<void()> done) {
  suspend([self = shared_from_this(), done = std::move(done)] {
    const auto left = std::make_shared<std::atomic<std::size_t>>(self->workers_.size());
    const auto one_done = [self, left, done] {
      if (left->fetch_sub(1) == 1) self->first_reactor().post(done);
    };
    for (const Worker& worker : self->workers_)
      worker.reactor.post([self, &worker, one_done] { self->drain_worker(worker, one_done); });
  });
}

void Listener::drain_worker(const Worker& worker, std::function<void()> done) const {
  for (const std::shared_ptr<Connection>& connection : worker.connections->connections())
    connection->shut_down();
  const BootTime deadline = worker.reactor.now() + options_.shutdown_grace;
  const auto timer = std::make_shared<runtime::Timer>(worker.reactor);
  timer->start_every(drain_poll_period, [worker, deadline, timer, done = std::move(done)] {
    if (worker.reactor.now() >= deadline) close_connections(*worker.connections);
    if (!worker.connections->empty()) return;
    done();
    timer->cancel();
  });
}

}  // namespace warren::net
