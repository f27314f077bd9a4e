// DropWatch: counts the messages that either broker drops or dead-letters for a TTL or a length
// limit during a migration, and decides which of them the migration may have caused. It also finds
// the readers that only the brokers' statistics show. Calls block.
// docs/reference/migration.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/migration/api.h"
#include "broker/migration/broker_inventory.h"
#include "broker/migration/clients.h"
#include "broker/migration/ledger.h"

namespace warren::migration {

inline constexpr std::chrono::seconds reader_lag{7};  // of RabbitMQ's counters, and of reading them

class DropWatch {
 public:
  struct Broker {
    const Api& api;
    const BrokerInventory& inventory;
  };

  // The references must outlive this.
  DropWatch(Broker source, Broker destination, Ledger& ledger)
      : source_(source), destination_(destination), ledger_(ledger) {}

  // Updates the vhost's rows. Call it before each round.
  Outcome<> update(const std::string& vhost);
  // RabbitMQ's counters add up only once its queues are at rest, so they are judged at the end.
  // Returns whether the result holds even if they lag.
  Outcome<bool> conclude(const std::string& vhost);
  void add_uncounted_clients(const Clients& clients) {
    amqp10_in_.insert(clients.amqp10_in.begin(), clients.amqp10_in.end());
    mqtt_in_.insert(clients.mqtt_in.begin(), clients.mqtt_in.end());
  }
  // A queue for which the source's statistics have shown a reader within `reader_lag`, and the
  // destination's had not.
  std::optional<QueueName> recently_read() const;

 private:
  struct Counters {
    // The last readings of Warren's ledgers.
    std::optional<std::uint64_t> at_source, at_destination;
    std::optional<std::uint64_t> refused;  // by the destination, as far as they are accounted for
    std::optional<std::uint64_t> first_reads;   // at the destination
    std::optional<std::uint64_t> polls, taken;  // at the source
    std::uint64_t first_taken = 0;              // before the migration took any
    std::uint64_t moved_earlier = 0;  // at most; an earlier run was not the queue's reader
    std::uint64_t confirmed = 0, confirmed_before = 0;  // at the last two readings there
    // The messages that RabbitMQ cannot account for: at first, and at the last two readings before
    // the reader switched. A reading under load is inexact.
    std::optional<std::int64_t> first_missing;
    std::int64_t missing = 0, missing_before = 0;
    // When the queue was first empty with a reader only at the destination, LedgerRow::taken at
    // that time, and the source's count of publishes once that includes all earlier ones.
    std::optional<std::chrono::steady_clock::time_point> switched_at;
    std::uint64_t taken_at_switch = 0;
    std::optional<std::uint64_t> published;
  };

  Outcome<> read_source(const std::string& vhost);
  Outcome<> read_destination(const std::string& vhost);
  // The queues of a RabbitMQ whose counters show no drop or rejection beyond Drops::earlier.
  std::set<QueueName> balanced_in(const std::map<QueueName, json::value>& listed);

  const Broker source_, destination_;
  Ledger& ledger_;
  std::map<QueueName, Counters> counters_;
  std::map<std::string, std::chrono::steady_clock::time_point> next_reading_;  // by vhost
  std::map<QueueName, std::chrono::steady_clock::time_point> last_reads_;
  std::set<std::string> amqp10_in_, mqtt_in_;  // as in Clients
};

}  // namespace warren::migration
