// PublishingChannel: a connection with one channel, which publishes through service::Publisher and
// its router as a protocol does. The process owns the connection; this handle may outlive both.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/amqp_codec/properties.h"
#include "broker/service/message.h"
#include "broker/service/transactions/commit_result.h"
#include "tests/simulation/clients/key.h"

namespace warren::simulation {

class Cluster;
class Process;

struct Publication {
  // A persistent message with the body, the type and the priority that the checkers expect of
  // `key`.
  static Publication of(const Key& key, std::vector<std::string> queues);
  void add_header(const std::string& name, amqp::FieldValue value);

  // These are named by the routing key if that is empty, and otherwise by the header BCC.
  std::vector<std::string> queues;
  std::string exchange, routing_key;
  amqp::BasicProperties properties;
  std::string body, native;
};

class PublishingChannel {
 public:
  // It may run at once. It gets `unknown` if the channel ends before the result arrives.
  using OnResult = std::function<void(service::PublishResult)>;
  // See service::NamedTransaction::Committer.
  using Committer = std::function<void(service::GroupCommands, service::OnCommit)>;

  PublishingChannel() = default;  // closed
  PublishingChannel(Cluster& cluster, Process& process, std::uint64_t reactor);
  // Connects to any node that serves. The channel is closed if there is none.
  explicit PublishingChannel(Cluster& cluster);

  // Unique in the run. Order is promised to a channel, so this is the publisher of its keys.
  std::uint64_t id() const { return id_; }
  // It stays open when its node is declared dead, as a real connection does.
  bool is_open() const;
  // Whether a protocol would read from the connection.
  bool is_ready() const;
  void close();

  // The remaining functions REQUIRE is_open().
  bool knows(QueueId queue) const;
  // Empty if the queue is unknown or hidden.
  std::string name_of(QueueId queue) const;
  // Without `done` no confirm is requested. REQUIRES: no `done` within a transaction.
  void publish(Publication message, OnResult done = nullptr);
  // As a shovel to a queue; see service::Sender.
  void confirm_only_stored();
  // A large message. The body of `message` follows its parts.
  void begin_upload(Publication message, OnResult done = nullptr);
  void add_part(std::string part);
  void end_upload();

  // As tx.select: all further messages wait for a commit, and a failed commit closes the channel.
  void select_transactions();
  // As in AMQP 1.0: the messages until the next commit belong to a service::NamedTransaction.
  void begin_transaction();
  // `done` may never run if the channel ends. Only begin_transaction() allows a committer.
  void commit(service::OnCommit done, Committer committer = nullptr);
  void roll_back();

 private:
  class Connection;

  std::shared_ptr<Connection> connection() const;

  std::weak_ptr<Connection> connection_;
  std::uint64_t id_ = 0;
};

}  // namespace warren::simulation
