// Definitions: what the HTTP API may change, the catalog that it shows, and the way to the messages
// that are in its queues. Implemented by node. Any thread; lifetime: longer than all who ask.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/catalog/command.h"
#include "broker/catalog/snapshot.h"
#include "broker/protocols/http/request.h"
#include "broker/queue/delivery.h"

namespace warren::config {
struct Settings;
}
namespace warren::inspect {
class Inspector;
}
namespace warren::service {
class Broker;
}

namespace warren::http {

class NodeControl;

class Definitions {
 public:
  virtual ~Definitions() = default;
  // Null before this node knows its cluster.
  virtual std::shared_ptr<const catalog::Snapshot> catalog() const = 0;
  // `done` comes once, within a bounded time, when every node goes by it. Error: 541, no leader.
  virtual void define(catalog::Command command,
                      std::function<void(Result<catalog::Outcome>)> done) = 0;

  virtual NodeControl& control() = 0;
  virtual inspect::Inspector& inspector() = 0;
  virtual const config::Settings& settings() const = 0;  // as the node started with them
  // On a thread that serves no clients. Dropped once the node stops.
  virtual void run_aside(std::move_only_function<void()> work) = 0;

  // That of the server's reactor, and only to be asked for there. Null: it serves no clients yet.
  virtual std::shared_ptr<service::Broker> broker() const = 0;
  // 320 to the client of that name on any node; `done` says whether there was one.
  virtual void close_connection(const std::string& name, const std::string& reason,
                                std::function<void(bool)> done) = 0;
  // The same to all clients of that user.
  virtual void close_connections_of(const std::string& user, const std::string& reason,
                                    std::function<void()> done) = 0;

  // As in queue_group/questions.h: a page of a queue's messages, and a part of a large body.
  virtual void browse(GroupId group, QueueId queue, Ordinal from,
                      std::function<void(Result<queue::BrowsedPage>)> done) = 0;
  virtual void fetch(GroupId group, MessageId part,
                     std::function<void(Result<std::optional<Bytes>>)> done) = 0;
  // Where a stream's consumers begin, and where one is to begin.
  virtual void offsets(GroupId group, QueueId queue, std::optional<queue::OffsetReset> reset,
                       std::function<void(Result<queue::ReaderOffsets>)> done) = 0;
};

// 404, 503 where no leader was found in time, or 400.
Response refusal(const Error& error);

// The answer to a change: 201 where it made something, else 204; 404 and 400 as the catalog says.
boost::asio::awaitable<Response> answer_change(Definitions& definitions, catalog::Command command);

// May who asks see the definitions of that vhost?
bool may_see(const catalog::Snapshot& catalog, const Request& request, const std::string& vhost);

// A user that a change names and that is not there: 400, as RabbitMQ has it; else nothing.
std::optional<Response> unknown_user(const Definitions& definitions, const std::string& name);

// The members of the request's JSON object; a Response of 400 when it is none.
std::expected<boost::json::object, Response> members_of(const Request& request);
// A text member, empty when it is absent or no text.
std::string text_of(const boost::json::object& members, std::string_view name);

}  // namespace warren::http
