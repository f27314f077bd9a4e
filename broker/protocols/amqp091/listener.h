// ListenerGroup: accepts AMQP clients and spreads their connections over the reactors; the whole
// front end of a node. Its listeners live on the first reactor. Owned by node.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>
#include "broker/service/brokers.h"

#include "broker/protocols/amqp091/acceptor.h"
#include "broker/protocols/amqp091/hub.h"
#include "broker/protocols/amqp091/listing.h"

namespace warren::amqp091 {

class ListenerGroup : public std::enable_shared_from_this<ListenerGroup> {
 public:
  // Listens at once. Error: an address that cannot be listened on.
  static Result<std::shared_ptr<ListenerGroup>> open(const service::Brokers& brokers,
                                                     Settings settings);

  // All of these: any thread. Callbacks come on the first reactor.
  // The ports that are listened on, as the settings order them; 0: a Unix socket.
  std::vector<std::uint16_t> ports() const;
  std::uint32_t open_count() const { return counts_.open.load(); }
  const Settings& settings() const { return settings_; }
  // One for each reactor, in their order.
  std::vector<std::shared_ptr<service::Broker>> brokers() const;
  metrics::Usage& usage() { return *hubs_[0]->broker->usage(); }
  void collect(std::function<void(std::vector<ConnectionListing>)> done,
               const ListingWish& wish = {});
  // 320 to the connection of that name; `done` says whether there was one.
  void close_connection(std::string name, std::string reason, std::function<void(bool)> done);
  // The same to all connections of that user.
  void close_connections_of(std::string user, std::string reason, std::function<void(bool)> done);
  // Accepts no more and closes all connections, within the disconnect grace. `done` when all are
  // gone; only then may the reactors and groups go.
  void stop(std::function<void()> done);
  // Accepts no more; connections stay.
  void suspend(std::function<void()> done);
  // Listens again, once stop() or suspend() is done.
  void resume(std::function<void(Result<void>)> done);

 private:
  ListenerGroup(const service::Brokers& brokers, Settings settings);
  Result<void> listen(const Endpoint& endpoint);
  void accept(std::size_t acceptor);
  void on_accepted(const std::shared_ptr<Hub>& hub, Socket socket);
  void close_each(std::function<bool(const Connection&)> is_meant, std::string reason,
                  std::function<void(bool)> done);
  template <typename Act, typename Done>
  void on_every_hub(Act act, Done done);

  const Settings settings_;
  std::vector<std::shared_ptr<Hub>> hubs_;
  std::vector<Acceptor> acceptors_;
  std::vector<std::uint16_t> ports_;
  std::size_t next_hub_ = 0;
  bool accept_fails_ = false;  // the last one did: it is in the log
  ConnectionCounts counts_;
};

}  // namespace warren::amqp091
