// ApiConnection: one client of the HTTP API. It reads each request within the limits of its user
// and of the memory budget, has the router answer it, and sends the response. Owned by its
// coroutine; the server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <memory>
#include <optional>

#include "broker/net/connection_set.h"
#include "broker/net/http_server.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/server/request_budget.h"
#include "broker/protocols/http/server/server.h"
#include "broker/protocols/http/server/user_budgets.h"

namespace warren::http {

class ApiConnection final : public net::Connection {
 public:
  // These belong to the server and outlive the connection.
  struct Shared {
    inspect::Inspector& inspector;
    Context& context;
    const ServerOptions& options;
    const Server::Vouch& vouch;
    UserBudgets& user_budgets;
    std::shared_ptr<RequestBudget> budget;
  };

  ApiConnection(Shared shared, net::Stream stream, net::ConnectionSlot slot);

  boost::asio::awaitable<void> serve();
  void close() override { stream_.close(); }

 private:
  template <typename T>
  using Awaitable = boost::asio::awaitable<T>;
  enum class Sender : std::uint8_t { unchecked, unverifiable, anonymous, user, administrator };

  // Returns false if the connection cannot be reused.
  Awaitable<bool> serve_request();
  // The request's path is empty for targets outside /api.
  Request request_of(const net::RequestHead& head, Reservation& memory);
  // Both return nothing if the request may proceed.
  Awaitable<std::optional<Response>> read_body(const net::RequestHead& head, Request& request);
  Awaitable<std::optional<Response>> admit_body(const net::RequestHead& head,
                                                const Request& request, std::uint64_t bytes);
  // For a user who is not an administrator, it also initializes `user_memory_`.
  Awaitable<Sender> identify(const Request& request);
  Awaitable<Response> answer(const net::RequestHead& head, Request request);
  Awaitable<Response> answer_once(const net::RequestHead& head, Request request);
  Awaitable<bool> send(net::RequestHead head, Response response, Reservation& memory);

  const Shared shared_;
  const net::ConnectionInfo info_;
  net::HttpServerStream stream_;
  net::ConnectionSlot slot_;
  Sender sender_ = Sender::unchecked;       // of the current request
  std::optional<Reservation> user_memory_;  // charges the body to its user's budget
};

}  // namespace warren::http
