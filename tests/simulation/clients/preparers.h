// Preparers: clients that publish prepared messages and decide each of them, from any node: soon,
// twice, or only when its queue asks. What becomes of a message follows from its number, so that
// all of them say the same. docs/internals/decisions/0017-prepared-publishes.md.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "tests/simulation/clients/publishing_channel.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

class Preparers {
 public:
  explicit Preparers(Cluster& cluster) : cluster_(cluster), world_(cluster.world) {}

  // Two more, which publish to that queue.
  void add(QueueId queue);
  // They only decide from now on.
  void stop() { stopped_ = true; }

  void on_question(const Key& key);
  // Of any message, to anybody.
  void on_delivery(const Key& key);

 private:
  struct Message {
    QueueId queue;
    bool confirmed = false;   // that it is prepared
    bool committing = false;  // somebody has asked for that
    bool committed = false;
  };
  struct Asked {
    Key key;
    queue::PrepareStep step{};
    bool confirmed = false;  // as it was when this was sent
  };
  struct Client {
    QueueId queue;
    PublishingChannel channel;
    std::uint64_t next_sequence = 1;
  };

  void step(Client& client);
  void prepare(Client& client);
  void decide(Client& client, const Key& key);
  void submit(Client& client, const Key& key, queue::PrepareStep step);
  void done(const Asked& asked);
  void refused(const Asked& asked, service::PublishResult result);

  Cluster& cluster_;
  World& world_;
  std::deque<Client> clients_;
  std::map<Key, Message> messages_;
  std::vector<Key> undecided_;  // whoever comes next decides them
  bool stopped_ = false;
};

}  // namespace warren::simulation
