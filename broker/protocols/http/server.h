// Server: the HTTP API's listener and its connections, on one reactor. Bounded: connections,
// header, body and time per request. Its owner destroys it before what it asks and after stop().
// It may listen at the node's own socket too (config/local_socket.h), where nobody needs a login.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "broker/inspect/inspector.h"
#include "broker/protocols/http/definitions.h"
#include "broker/runtime/reactor.h"

namespace warren::http {

struct ServerOptions {
  std::string host = "127.0.0.1";
  std::uint16_t port = 15672;          // 0: any free one
  bool tcp = true;                     // else only the node's own socket, if that
  std::size_t max_connections = 256;   // operators are few; the next closes the longest idle
  std::size_t max_body = 1u << 20;     // octets
  std::size_t max_import = 64u << 20;  // an administrator's: definitions may be many
  std::size_t max_imports = 2;         // at once
  Milliseconds idle_timeout{30000};    // for a request to arrive and an answer to leave
  std::string path_prefix = "";        // "/rabbit": the API is below it as well
};

class Server {
 public:
  // Any thread. An error says which address could not be had and why.
  static std::expected<std::unique_ptr<Server>, std::string> listen(runtime::Reactor& reactor,
                                                                    inspect::Inspector& inspector,
                                                                    Definitions& definitions,
                                                                    ServerOptions options);
  ~Server();

  // The Authorization header that a request by the node's own socket gets for its vhost.
  using Vouch = std::function<std::string(std::string_view vhost)>;
  // Any thread, once. Error: why there can be no such socket.
  std::expected<void, std::string> listen_locally(const std::string& data_dir, Vouch vouch);

  std::uint16_t port() const;
  // Any thread but the reactor's: closes the listener and all connections, and waits for that.
  void stop();

 private:
  struct State;
  explicit Server(std::shared_ptr<State> state) : state_(std::move(state)) {}

  std::shared_ptr<State> state_;
};

}  // namespace warren::http
