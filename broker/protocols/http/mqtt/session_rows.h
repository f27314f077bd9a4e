// SessionRows: the JSON of MQTT sessions, with their connections and the lengths of their queues.
// It is filled on the server's reactor; afterwards it is immutable, and any thread may read it.
#pragma once

#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/object.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/protocols/http/mqtt/session_records.h"

namespace warren::http {

class SessionRows {
 public:
  struct Connection {
    std::string name, user, protocol;
    std::uint64_t connected_at_ms = 0;
  };

  // REQUIRES: the node has a catalog.
  SessionRows(const Context& context, std::vector<FoundSession> sessions);

  // Adds the connections that the request's user may see. Returns the refusal if there is no memory
  // for listing them.
  boost::asio::awaitable<std::optional<Response>> add_connections(Context& context,
                                                                  const Request& request);
  boost::asio::awaitable<void> add_lengths(inspect::Inspector& inspector);

  std::size_t size() const { return rows_.size(); }
  std::size_t memory_bytes() const;
  const std::optional<Connection>& connection(std::size_t index) const {
    return rows_[index].connection;
  }
  boost::json::object json(std::size_t index) const;

 private:
  struct Row {
    FoundSession session;
    std::array<const catalog::QueueInfo*, 2> queues{};  // for QoS 0 and 1
    std::optional<Connection> connection{};
    std::uint64_t ready = 0, unacknowledged = 0;
    std::uint8_t uncounted_queues = 0;
  };

  void match(const std::vector<inspect::Connection>& connections, const Request& request);

  std::shared_ptr<const catalog::Snapshot> catalog_;
  std::string exchange_;
  std::vector<Row> rows_;
};

}  // namespace warren::http
