#include "broker/protocols/http/server/server.h"

#include <algorithm>
#include <future>
#include <utility>

#include "broker/config/local_socket.h"
#include "broker/net/listener.h"
#include "broker/protocols/http/server/api_connection.h"
#include "broker/runtime/descriptor_plan.h"
#include "broker/runtime/inherited.h"
#include "broker/runtime/spawn.h"
#include "broker/service/reactor_context.h"

namespace warren::http {

// Shared with the connections' coroutines, which may end a turn after the Server.
struct Server::State : std::enable_shared_from_this<Server::State> {
  State(runtime::Reactor& r, inspect::Inspector& i, Context& d, ServerOptions o)
      : reactor(r), inspector(i), context(d), options(std::move(o)) {}

  Result<void> open_listener();
  std::shared_ptr<net::Connection> serve(net::Stream stream, net::ConnectionSlot slot);

  runtime::Reactor& reactor;
  inspect::Inspector& inspector;
  Context& context;
  const ServerOptions options;
  std::shared_ptr<net::Listener> listener;
  std::unique_ptr<config::LocalSocket> local_socket;  // keeps the socket's address valid
  Vouch vouch;
  const std::shared_ptr<RequestBudget> budget =
      std::make_shared<RequestBudget>(options.memory_budget, options.memory_wait);
  UserBudgets user_budgets{options.memory_budget, options.memory_wait};
};

// The factory needs no ownership: the Server closes the listener before it releases this state.
Result<void> Server::State::open_listener() {
  net::ListenerOptions listening{.evicts_idle = true};
  if (options.tcp)
    listening.endpoints = {
        net::host_endpoint(options.host, options.port, options.also_ipv6_loopback)};
  if (options.https) listening.endpoints.push_back(*options.https);
  const auto limit = static_cast<std::uint32_t>(std::min<std::uint64_t>(
      options.max_connections, runtime::DescriptorPlan(runtime::descriptor_limit()).http));
  auto opened = net::Listener::open(
      {&reactor}, std::move(listening), std::make_shared<net::ConnectionLimiter>(limit),
      [this](net::Stream stream, net::ConnectionSlot slot, std::size_t) {
        return serve(std::move(stream), std::move(slot));
      });
  if (!opened) return std::unexpected(opened.error());
  listener = *std::move(opened);
  return {};
}

std::shared_ptr<net::Connection> Server::State::serve(net::Stream stream,
                                                      net::ConnectionSlot slot) {
  if (!budget->node_charge && context.service)
    if (const auto serving = context.service())
      budget->node_charge.emplace(serving->memory(), service::Pool::http);
  const auto connection = std::make_shared<ApiConnection>(
      ApiConnection::Shared{inspector, context, options, vouch, user_budgets, budget},
      std::move(stream), std::move(slot));
  runtime::spawn(reactor, "http connection", connection->serve(),
                 [self = shared_from_this(), connection] {});
  return connection;
}

std::expected<std::unique_ptr<Server>, std::string> Server::listen(runtime::Reactor& reactor,
                                                                   inspect::Inspector& inspector,
                                                                   Context& context,
                                                                   ServerOptions options) {
  auto state = std::make_shared<State>(reactor, inspector, context, std::move(options));
  if (const Result<void> opened = state->open_listener(); !opened)
    return std::unexpected("HTTP API: " + opened.error().text);
  return std::unique_ptr<Server>(new Server(std::move(state)));
}

// Only connections of the new endpoint read `vouch`, so it can be set from this thread.
std::expected<void, std::string> Server::listen_locally(const std::string& data_dir, Vouch vouch) {
  state_->vouch = std::move(vouch);
  state_->local_socket = std::make_unique<config::LocalSocket>(data_dir);
  const config::LocalSocket& socket = *state_->local_socket;
  socket.remove();  // this process has locked the store, so an existing socket is stale
  const Result<void> added =
      state_->listener->add({.address = socket.address(), .owner_only = true});
  if (added) return {};
  // A long path is bound through /proc, which would mean nothing to the operator.
  std::string text = added.error().text;
  if (const std::size_t at = text.find(socket.address()); at != std::string::npos)
    text.replace(at, socket.address().size(), socket.path());
  return std::unexpected(std::move(text));
}

Server::~Server() {
  stop();
}

std::uint16_t Server::port() const {
  return state_->options.tcp ? state_->listener->ports().front() : std::uint16_t{0};
}

void Server::stop() {
  CHECK(!state_->reactor.is_here());
  std::promise<void> closed;
  auto done = closed.get_future();
  // If the reactor has stopped, the task is dropped, and the broken promise ends the wait.
  state_->reactor.post([state = state_, closed = std::move(closed)]() mutable {
    state->listener->close();
    closed.set_value();
  });
  done.wait();
}

}  // namespace warren::http
