// Server: the HTTP API's listener and its connections, on one reactor. It limits the number of
// connections, the size of a request, the time without progress, and the memory of all requests
// together. Its owner destroys it after stop() and before the objects that it uses. It may also
// listen on the node's local socket (config/local_socket.h), which needs no login.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/inspect/inspector.h"
#include "broker/net/endpoint.h"
#include "broker/protocols/http/context.h"
#include "broker/runtime/reactor.h"

namespace warren::http {

struct ServerOptions {
  std::string host = "127.0.0.1";
  std::uint16_t port = 15672;              // 0: any free one
  bool tcp = true;                         // whether there is a listener without TLS
  std::size_t max_connections = 256;       // one more closes the connection that is idle longest
  std::size_t max_body = 1u << 20;         // bytes
  std::size_t max_import = 64u << 20;      // for administrators, whose definitions may be large
  std::size_t memory_budget = 128u << 20;  // bytes, for all requests and responses together
  Milliseconds memory_wait{20000};         // for a share of that budget; then 503
  Milliseconds idle_timeout{30000};        // without a byte received or sent
  std::string path_prefix = "";            // "/rabbit": the API is below it as well
  bool also_ipv6_loopback = false;         // listen on [::1] too, if possible
  std::optional<net::Endpoint> https;
};

class Server {
 public:
  // Any thread. An error names the address that could not be bound, and the reason.
  static std::expected<std::unique_ptr<Server>, std::string> listen(runtime::Reactor& reactor,
                                                                    inspect::Inspector& inspector,
                                                                    Context& context,
                                                                    ServerOptions options);
  ~Server();

  // Returns the Authorization header for a request on the local socket, given its vhost.
  using Vouch = std::function<std::string(std::string_view vhost)>;
  // Any thread, once. An error says why the socket cannot be created.
  std::expected<void, std::string> listen_locally(const std::string& data_dir, Vouch vouch);

  std::uint16_t port() const;
  // Closes the listener and all connections, and waits for that. Any thread except the reactor's.
  void stop();

 private:
  struct State;
  explicit Server(std::shared_ptr<State> state) : state_(std::move(state)) {}

  std::shared_ptr<State> state_;
};

}  // namespace warren::http
