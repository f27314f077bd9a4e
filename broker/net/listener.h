// Listener: accepts the connections of one protocol on a list of endpoints, enforces their limit,
// and distributes them over reactors. It accepts on the first of its reactors, and stays alive by
// itself while it does so. Unless noted otherwise, functions may be called on any thread, and their
// callbacks run on the first reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/config/ip_network.h"
#include "broker/net/connection_limiter.h"
#include "broker/net/connection_set.h"
#include "broker/net/endpoint.h"
#include "broker/net/stream.h"
#include "broker/runtime/reactor.h"

namespace warren::net {

class Acceptor;
class LoginBudget;
namespace websocket {
struct Options;
}

struct ListenerOptions {
  std::vector<Endpoint> endpoints;
  int backlog = boost::asio::socket_base::max_listen_connections;
  std::string log_name;  // the protocol's name in log lines; empty: nothing is logged
  // At the limit, close the connection that has been idle longest, so that idle clients cannot lock
  // out a health check or an operator. REQUIRES: the listener has one reactor.
  bool evicts_idle = false;
  Milliseconds shutdown_grace{3'000};  // for clients to finish the closing handshake
  // Connections from these addresses must begin with a PROXY header, and no others may.
  std::vector<config::IpNetwork> proxies;
  Milliseconds proxy_header_timeout{5'000};
  std::shared_ptr<const websocket::Options> upgrade{};  // null: not a WebSocket listener
  // One for each reactor, or none. The protocol must release a slot's ticket after the login.
  std::vector<std::shared_ptr<LoginBudget>> login_budgets{};
  Milliseconds admission_timeout{10'000};  // for the first byte, and for room in that budget
};

// Starts a connection. Called on the reactor with that index, to which the stream belongs.
using ConnectionFactory =
    std::function<std::shared_ptr<Connection>(Stream, ConnectionSlot, std::size_t reactor)>;

class Listener : public std::enable_shared_from_this<Listener> {
 public:
  // Listens on all endpoints, or on none and returns the error. The reactors outlive the listener.
  static Result<std::shared_ptr<Listener>> open(const std::vector<runtime::Reactor*>& reactors,
                                                ListenerOptions options,
                                                std::shared_ptr<ConnectionLimiter> limiter,
                                                ConnectionFactory factory);

  // The ports that open() bound, in the order of its endpoints; 0 for a Unix socket.
  const std::vector<std::uint16_t>& ports() const { return ports_; }
  // Listens on one more endpoint.
  Result<void> add(const Endpoint& endpoint);

  // Connects a client that runs in this process, and returns its socket. This needs no endpoint,
  // and works while the listener is suspended. The connection counts against the limit like any
  // other.
  // `host` takes the place of the server's address in the connection's name.
  Result<Stream::Socket> connect_in_process(const boost::asio::any_io_executor& client,
                                            std::string host);

  // Closes the listening sockets. Existing connections are not affected.
  void suspend(std::function<void()> done);
  // Listens again after suspend() or drain(). After an error the listener is still suspended.
  void resume(std::function<void(Result<void>)> done);
  // Suspends, asks all connections to shut down, and closes those that remain after the grace
  // period. `done` runs when all have released their slots.
  void drain(std::function<void()> done);

  // On the first reactor: suspend() without delay.
  void stop_accepting();
  // On the first reactor: stops accepting, and closes all connections without a grace period.
  void close();

 private:
  using Acceptors = std::vector<std::shared_ptr<Acceptor>>;
  using TlsContext = std::shared_ptr<tls::ServerContext>;
  struct Worker {
    runtime::Reactor& reactor;
    std::shared_ptr<ConnectionSet> connections;
  };

  Listener(const std::vector<runtime::Reactor*>& reactors, ListenerOptions options,
           std::shared_ptr<ConnectionLimiter> limiter, ConnectionFactory factory);
  runtime::Reactor& first_reactor() const { return workers_.front().reactor; }
  // Begins with one acceptor for each endpoint, in their order.
  Result<Acceptors> bind(const std::vector<Endpoint>& endpoints) const;
  void start(const Acceptors& acceptors);
  void accept(const std::shared_ptr<Acceptor>& acceptor);
  void retry_later(const std::shared_ptr<Acceptor>& acceptor, const std::string& error);
  void admit_in_process(Stream::Socket socket, const std::string& host);
  void admit(Stream stream, const TlsContext& tls, std::size_t worker);
  void prepare(Stream stream, const TlsContext& tls, Admission admission, std::size_t worker) const;
  void start_connection(std::size_t worker, Stream stream, ConnectionSlot slot) const;
  void drain_worker(const Worker& worker, std::function<void()> done) const;

  const ListenerOptions options_;
  const std::shared_ptr<ConnectionLimiter> limiter_;
  const ConnectionFactory factory_;
  std::vector<Worker> workers_;
  std::vector<std::uint16_t> ports_;
  // The rest is used on the first reactor only.
  std::vector<Endpoint> endpoints_;
  Acceptors acceptors_;
  std::size_t next_worker_ = 0;
  bool suspended_ = false;
  bool accept_error_logged_ = false;
};

}  // namespace warren::net
