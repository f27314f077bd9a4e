// Client: one program at the broker: an AMQP connection, a request of the HTTP API. It holds what
// the program's conversations share, and decides when they go on and when the program must go.
// Owned by its protocol; its broker's reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>
#include "broker/service/broker.h"
#include "broker/service/command_batch.h"
#include "broker/service/exclusive_queues.h"
#include "broker/service/intake.h"
#include "broker/service/lifeline.h"
#include "broker/service/login.h"
#include "broker/service/outgoing_parts.h"
#include "broker/service/sinks.h"
#include "broker/service/turn.h"

namespace warren::service {

class Conversation;

class Client {
 public:
  // `key`: from Broker::next_key(). `name` stands for it in traces. `sink` outlives it.
  Client(std::shared_ptr<Broker> broker, std::uint64_t key, std::string name, ClientSink& sink);
  ~Client();

  Broker& broker() const { return *broker_; }
  std::uint64_t key() const { return key_; }
  const std::string& name() const { return name_; }
  Login& login() { return login_; }
  const Login& login() const { return login_; }
  Turn& turn() { return turn_; }
  const Turn& turn() const { return turn_; }
  Intake& intake() { return intake_; }
  const Intake& intake() const { return intake_; }

  // Of that queue; none: of all.
  std::size_t consumers(QueueId queue = {}) const;
  // For the counts of its vhost. Before it has entered one, nothing is counted.
  void count(metrics::Octets way, std::uint64_t octets) const;

  // True: the protocol reads no more, and looks again at each ClientSink::on_turn_end(). It does
  // the same while Turn::may_publish() is false.
  bool awaits_cluster() const { return batch_.awaits_room() || intake_.is_full(); }
  // So many of DeliverySink::written_octets() have left the process.
  void on_sent(std::uint64_t octets);
  // Login::renew(), which also cancels the consumers of queues that the user may not read.
  Result<void> renew(const std::string& secret, Address from);

  // The program goes, and takes no more of large bodies. Its conversations may still finish.
  void begin_close();
  // Deletes its exclusive queues. REQUIRES: its conversations are closed.
  void close(std::function<void()> done);
  // After close(): no more ticks.
  void leave() { broker_->remove(*this); }

  // For the broker and the conversations.
  CommandBatch& batch() { return batch_; }
  OutgoingParts& parts() { return parts_; }
  ExclusiveQueues& exclusive_queues() { return *exclusive_queues_; }
  void add(Conversation& conversation) { conversations_.push_back(&conversation); }
  void remove(Conversation& conversation) { std::erase(conversations_, &conversation); }
  void await_routable();
  void on_tick(BootTime now);
  void end(const Error& why) { sink_.on_ended(why); }

 private:
  template <typename Each>
  void for_each_conversation(Each each);
  void end_turn();
  void go_on();
  void fetch_parts();
  void on_part(std::uint64_t number, const Result<std::optional<Bytes>>& octets);

  const std::shared_ptr<Broker> broker_;
  const std::uint64_t key_;
  const std::string name_;
  ClientSink& sink_;
  Login login_;
  Turn turn_;
  Intake intake_;
  CommandBatch batch_;
  OutgoingParts parts_;
  const std::shared_ptr<ExclusiveQueues> exclusive_queues_;
  std::vector<Conversation*> conversations_;  // the open ones
  bool awaits_route_ = false, closing_ = false;
  Lifeline life_;
};

}  // namespace warren::service
