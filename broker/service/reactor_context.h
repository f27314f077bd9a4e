// ReactorContext: what the clients of one reactor share: groups, definitions, settings, counters
// and the alarm. It runs their tick timer, but only while there are clients. Created by
// ReactorContexts; lives on its reactor.
#pragma once

#include <atomic>
#include <boost/container/flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "broker/base/done.h"
#include "broker/metrics/counts.h"
#include "broker/metrics/publish_rates.h"
#include "broker/metrics/usage.h"
#include "broker/routing/hash.h"
#include "broker/runtime/reactor.h"
#include "broker/runtime/timer.h"
#include "broker/service/backend/definitions.h"
#include "broker/service/backend/groups.h"
#include "broker/service/callback_guard.h"
#include "broker/service/interceptor.h"
#include "broker/service/memory/memory_waiters.h"
#include "broker/service/memory/restrictions.h"
#include "broker/service/settings.h"
#include "broker/service/stats/event_log.h"

namespace warren::auth {
class Chain;
}

namespace warren::service {

class Client;
class Converter;
class Log;
class PullingGroups;
class StorageAccounts;
std::shared_ptr<StorageAccounts> make_storage_accounts();

class ReactorContext {
 public:
  // These must outlive all registered clients.
  struct Ports {
    runtime::Scheduler& reactor;
    Groups& groups;
    Definitions& definitions;
    Log* log = nullptr;  // may be null only if no client reads a stream
  };
  // One for all reactors of the node.
  struct Common {
    const Settings settings;
    const auth::Chain& auth_chain;
    const std::shared_ptr<MemoryBudget> memory = std::make_shared<MemoryBudget>();
    const std::shared_ptr<metrics::Usage> usage = std::make_shared<metrics::Usage>();
    const std::shared_ptr<EventLog> events = std::make_shared<EventLog>();
    const std::shared_ptr<std::atomic<std::size_t>> grant_bytes =
        std::make_shared<std::atomic<std::size_t>>(0);
    const std::shared_ptr<StorageAccounts> storage_accounts = make_storage_accounts();
    // ReactorContexts stops it, because its tasks post to the reactors.
    const std::unique_ptr<runtime::Reactor> converter_thread =
        std::make_unique<runtime::Reactor>("convert");
    metrics::PublishRates publish_rates{};
    std::atomic<std::uint64_t> last_key{0};
    std::atomic<std::uint32_t> connections{0};
  };

  ReactorContext(const Ports& ports, std::shared_ptr<Common> common);

  runtime::Scheduler& reactor() const { return ports_.reactor; }
  // The same reactor, for sockets and coroutines. REQUIRES: it is not simulated.
  runtime::Reactor& io_reactor() const;
  Groups& groups() const { return *groups_; }
  // Has the positions of stream consumers. Null without Ports::log.
  const PullingGroups* pulling_groups() const { return pulling_groups_.get(); }
  Definitions& definitions() const { return ports_.definitions; }
  Log& log() const;
  // Lives until the reactor's next task.
  const catalog::Snapshot& catalog() const { return *ports_.definitions.catalog(); }
  const Settings& settings() const { return common_->settings; }
  const auth::Chain& auth_chain() const { return common_->auth_chain; }
  const std::shared_ptr<metrics::Usage>& usage() const { return common_->usage; }
  metrics::PublishRates& publish_rates() const { return common_->publish_rates; }
  Traffic& traffic() const { return *traffic_; }
  // For callbacks that may outlive their client.
  const std::shared_ptr<Traffic>& shared_traffic() const { return traffic_; }
  EventLog& events() const { return *common_->events; }
  const std::shared_ptr<MemoryBudget>& memory() const { return common_->memory; }
  // The memory that the GrantCaches of all clients count.
  const std::shared_ptr<std::atomic<std::size_t>>& grant_bytes() const {
    return common_->grant_bytes;
  }
  const std::shared_ptr<StorageAccounts>& storage_accounts() const {
    return common_->storage_accounts;
  }
  MemoryWaiters& memory_waiters() { return memory_waiters_; }
  Interceptor& interceptor() { return interceptor_; }
  Converter& converter();
  metrics::Totals totals() const;
  // This node and its incarnation.
  SessionId session_id() const;
  // Returns a key for a new client, unique within this process. Any thread.
  std::uint64_t next_key() { return ++common_->last_key; }
  // Returns a pseudo-random number, one per publish, for choices that need not be unpredictable.
  std::uint64_t draw() { return routing::hash_mix(++draws_, 0); }

  // Starts reporting definition changes to the traffic counters and the event log.
  void watch_definitions() { definitions().report_to({traffic_, common_->events}); }

  // Tells whether a stream has consumers that its leader does not know. It calls back on this
  // reactor, never within the call. Unset in tests.
  using ReaderSearch = std::function<void(const catalog::QueueInfo&, Done<bool>)>;
  ReaderSearch find_readers;

  // Why publishers are blocked; empty: they are not.
  const std::string& alarm() const { return alarm_; }
  void set_alarm(std::string reason);
  const Restrictions& restrictions() const { return restrictions_; }
  void set_restrictions(Restrictions restrictions);
  // Tells all clients to disconnect.
  void stop();
  bool is_stopped() const { return stopped_; }

  // Returns null if the client belongs to another reactor or no longer exists.
  const Client* find(std::uint64_t key) const;
  // A copy, so that clients may leave while the caller goes through it.
  std::vector<Client*> clients() const;
  std::vector<Client*> clients_named(std::string_view name) const;
  // The clients of kind `connection` on all reactors. Any thread.
  std::uint32_t node_connection_count() const { return common_->connections.load(); }
  void add(Client& client);
  void remove(const Client& client);
  // Ends the connections that an operator has closed while this node did not answer. It does
  // nothing unless the catalog has changed.
  void apply_missed_closings();
  // Calls Client::on_routable() once the node has its routing lease. The clients share one
  // callback, so those that leave meanwhile cost no memory.
  void await_routable();

 private:
  void tick();

  const Ports ports_;
  const std::shared_ptr<Common> common_;
  const std::shared_ptr<Traffic> traffic_;
  struct Tracked {
    Client* client = nullptr;
    BootTime next_tick{};  // kept here, so that a skipped client's memory is not read
  };
  boost::container::flat_map<std::uint64_t, Tracked> clients_;
  std::set<std::pair<std::string_view, std::uint64_t>> names_;  // with the keys of clients_
  runtime::Timer ticker_;
  // Its missed closings are applied, or older than all clients. Null without clients.
  std::shared_ptr<const catalog::Snapshot> closings_catalog_;
  MemoryWaiters memory_waiters_;
  Interceptor interceptor_;
  std::shared_ptr<Converter> converter_;  // null until it is needed
  std::shared_ptr<PullingGroups> pulling_groups_;
  Groups* groups_ = &ports_.groups;  // or pulling_groups_
  std::uint64_t draws_;
  std::string alarm_;
  Restrictions restrictions_;
  bool stopped_ = false, awaits_route_ = false;
  CallbackGuard guard_;
};

// 320: the node stops.
Error shutdown_error();

}  // namespace warren::service
