#include "broker/protocols/amqp091/listener.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "broker/protocols/amqp091/connection.h"
#include "broker/runtime/descriptor_plan.h"
#include "broker/runtime/inherited.h"
#include "broker/runtime/log.h"

namespace warren::amqp091 {

namespace {

void heed_descriptors(Settings& settings) {
  const std::uint64_t limit = runtime::descriptor_limit();
  const runtime::DescriptorPlan plan(limit);
  settings.refusal_max = std::min(settings.refusal_max, static_cast<std::uint32_t>(plan.refused));
  if (settings.connection_max <= plan.amqp) return;
  settings.connection_max = static_cast<std::uint32_t>(plan.amqp);
  runtime::log_info(
      "at most {} clients, since this process may open {} files (ulimit -Hn, LimitNOFILE)",
      plan.amqp, limit);
}

}  // namespace

Result<std::shared_ptr<ListenerGroup>> ListenerGroup::open(const service::Brokers& brokers,
                                                           Settings settings) {
  heed_descriptors(settings);
  std::shared_ptr<ListenerGroup> group(new ListenerGroup(brokers, std::move(settings)));
  for (const Endpoint& endpoint : group->settings_.listeners)
    if (Result<void> listening = group->listen(endpoint); !listening)
      return std::unexpected(listening.error());
  group->hubs_[0]->reactor.post([group] {
    for (std::size_t i = 0; i < group->acceptors_.size(); ++i)
      group->accept(i);
  });
  return group;
}

ListenerGroup::ListenerGroup(const service::Brokers& brokers, Settings settings)
    : settings_(std::move(settings)) {
  for (const std::shared_ptr<service::Broker>& broker : brokers.all())
    hubs_.push_back(std::shared_ptr<Hub>(new Hub{broker, settings_, counts_}));
}

Result<void> ListenerGroup::listen(const Endpoint& endpoint) {
  auto acceptor = Acceptor::open(hubs_[0]->reactor.io(), endpoint, settings_.listen_backlog);
  if (!acceptor) return std::unexpected(acceptor.error());
  ports_.push_back(acceptor->port());
  runtime::log_info("started AMQP listener on {}",
                    endpoint.is_path() ? endpoint.address
                                       : fmt::format("{}:{}", endpoint.address, ports_.back()));
  acceptors_.push_back(*std::move(acceptor));
  return {};
}

void ListenerGroup::accept(std::size_t acceptor) {
  const std::shared_ptr<Hub> hub = hubs_[next_hub_++ % hubs_.size()];
  acceptors_[acceptor].accept(
      hub->reactor.io(),
      [self = shared_from_this(), acceptor, hub](boost::system::error_code error, Socket socket) {
        if (!self->acceptors_[acceptor].is_open()) return;
        if (!error) {
          self->accept_fails_ = false;
          self->on_accepted(hub, std::move(socket));
          return self->accept(acceptor);
        }
        // Out of descriptors, most likely: the next tick may find some.
        if (!std::exchange(self->accept_fails_, true))
          runtime::log_error("cannot accept an AMQP connection: {}", error.message());
        auto pause = std::make_shared<runtime::Timer>(self->hubs_[0]->reactor);
        pause->start(self->settings_.tick, [self, acceptor, pause] {
          if (self->acceptors_[acceptor].is_open()) self->accept(acceptor);
        });
      });
}

void ListenerGroup::on_accepted(const std::shared_ptr<Hub>& hub, Socket socket) {
  const bool refused = counts_.open.load() >= settings_.connection_max;
  if (refused && counts_.refusing.load() >= settings_.refusal_max) {
    runtime::log_warning("connection closed without an answer: {} are open, {} are being refused",
                         counts_.open.load(), counts_.refusing.load());
    return;
  }
  (refused ? counts_.refusing : counts_.open).fetch_add(1);
  const std::uint64_t key = hub->broker->next_key();
  hub->reactor.post(
      [self = shared_from_this(), hub, key, refused, socket = std::move(socket)]() mutable {
        Connection::start(hub, std::move(socket), key, refused);
      });
}

std::vector<std::uint16_t> ListenerGroup::ports() const {
  return ports_;
}

std::vector<std::shared_ptr<service::Broker>> ListenerGroup::brokers() const {
  std::vector<std::shared_ptr<service::Broker>> all;
  for (const std::shared_ptr<Hub>& hub : hubs_)
    all.push_back(hub->broker);
  return all;
}

// Runs `act` on each hub's reactor, then `done` on the first one's.
template <typename Act, typename Done>
void ListenerGroup::on_every_hub(Act act, Done done) {
  auto left = std::make_shared<std::atomic<std::size_t>>(hubs_.size());
  auto last = std::make_shared<Done>(std::move(done));
  for (const std::shared_ptr<Hub>& hub : hubs_) {
    hub->reactor.post([self = shared_from_this(), hub, act, left, last] {
      act(*hub);
      if (left->fetch_sub(1) == 1) self->hubs_[0]->reactor.post([last] { (*last)(); });
    });
  }
}

void ListenerGroup::collect(std::function<void(std::vector<ConnectionListing>)> done,
                            const ListingWish& wish) {
  auto listings = std::make_shared<std::vector<ConnectionListing>>();
  runtime::Reactor& first = hubs_[0]->reactor;
  on_every_hub(
      [listings, &first, wish](Hub& hub) {
        std::vector<ConnectionListing> some;
        for (const auto& [key, connection] : hub.connections)
          if (!wish.queue || connection->consumes(wish.queue))
            some.push_back(connection->listing(wish));
        first.post([listings, some = std::move(some)]() mutable {
          std::move(some.begin(), some.end(), std::back_inserter(*listings));
        });
      },
      [listings, done = std::move(done)] { done(std::move(*listings)); });
}

void ListenerGroup::close_connection(std::string name, std::string reason,
                                     std::function<void(bool)> done) {
  close_each([name = std::move(name)](const Connection& one) { return one.name() == name; },
             std::move(reason), std::move(done));
}

void ListenerGroup::close_connections_of(std::string user, std::string reason,
                                         std::function<void(bool)> done) {
  close_each([user = std::move(user)](const Connection& one) { return one.user() == user; },
             std::move(reason), std::move(done));
}

void ListenerGroup::close_each(std::function<bool(const Connection&)> is_meant, std::string reason,
                               std::function<void(bool)> done) {
  const auto found = std::make_shared<std::atomic<bool>>(false);
  on_every_hub(
      [is_meant = std::move(is_meant), reason = std::move(reason), found](Hub& hub) {
        const auto connections = hub.connections;
        for (const auto& [key, connection] : connections) {
          if (!is_meant(*connection)) continue;
          connection->on_ended({ReplyCode::connection_forced, reason});
          found->store(true);
        }
      },
      [found, done = std::move(done)] { done(found->load()); });
}

void ListenerGroup::resume(std::function<void(Result<void>)> done) {
  hubs_[0]->reactor.post([this, self = shared_from_this(), done = std::move(done)] {
    acceptors_.clear();
    ports_.clear();
    for (const Endpoint& endpoint : settings_.listeners)
      if (Result<void> listening = listen(endpoint); !listening) {
        acceptors_.clear();
        return done(listening);
      }
    for (std::size_t i = 0; i < acceptors_.size(); ++i)
      accept(i);
    done({});
  });
}

void ListenerGroup::suspend(std::function<void()> done) {
  hubs_[0]->reactor.post([self = shared_from_this(), done = std::move(done)] {
    for (Acceptor& acceptor : self->acceptors_)
      acceptor.close();
    // Behind the accepts that closing has ended: resume() replaces their acceptors.
    self->hubs_[0]->reactor.post(done);
  });
}

void ListenerGroup::stop(std::function<void()> done) {
  suspend([] {});
  auto left = std::make_shared<std::atomic<std::size_t>>(hubs_.size());
  auto last = std::make_shared<std::function<void()>>(std::move(done));
  for (const std::shared_ptr<Hub>& hub : hubs_) {
    hub->reactor.post([self = shared_from_this(), hub, left, last] {
      for (const auto connections = hub->connections; const auto& [key, connection] : connections)
        connection->on_ended(service::shutdown_error());
      const BootTime end = hub->reactor.now() + self->settings_.disconnect_grace;
      hub->stopping.start_every(Milliseconds{10}, [self, hub, left, last, end] {
        for (const auto connections = hub->connections; const auto& [key, connection] : connections)
          if (hub->reactor.now() >= end) connection->close_socket();
        if (!hub->connections.empty()) return;
        if (left->fetch_sub(1) == 1) self->hubs_[0]->reactor.post([last] { (*last)(); });
        const std::shared_ptr<Hub> keep = hub;  // the cancelled task takes its captures with it
        keep->stopping.cancel();
      });
    });
  }
}

}  // namespace warren::amqp091
