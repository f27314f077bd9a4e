// Publishers: the workload's clients that publish with confirms, to one of its queues or to all.
// They send large bodies in parts, and repeat messages where the queue discards duplicates.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "tests/simulation/clients/publishing_channel.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

class Publishers {
 public:
  // `queues` must outlive this object.
  Publishers(Cluster& cluster, const std::map<QueueId, GroupId>& queues)
      : cluster_(cluster), world_(cluster.world), queues_(queues) {}

  // They begin once there are `queue_count` queues.
  void start(std::size_t clients, std::size_t queue_count);
  // They only finish their large messages.
  void stop() { is_stopped_ = true; }
  // Publishes delayed and expiring messages to the queues that have no limit of their own. Returns
  // false if there is no such queue.
  bool publish_timed();

 private:
  struct Addressed {
    Key key;
    std::vector<QueueId> queues;
  };
  struct Upload {
    Key key;
    std::uint64_t parts = 0, sent = 0;
  };
  struct Client {
    PublishingChannel channel;
    std::uint64_t last_sequence = 0, unconfirmed = 0;
    std::optional<Upload> upload;
    std::vector<std::pair<Addressed, Publication>> nacked;  // numbered messages
  };

  void step(Client& client);
  void publish(Client& client);
  std::vector<QueueId> draw_queues(const Client& client);
  void publish_new(Client& client);
  void publish_again(Client& client);
  void publish_numbered(Client& client, const Addressed& addressed, const Publication& message);
  void continue_upload(Client& client);
  void publish_timed(QueueId queue, Milliseconds delay, Milliseconds ttl);
  Publication make(const PublishingChannel& channel, const Addressed& message);
  PublishingChannel::OnResult await_result(Client& client, const Addressed& message);
  bool all_are(QueueKind kind, const std::vector<QueueId>& queues) const;

  Cluster& cluster_;
  World& world_;
  const std::map<QueueId, GroupId>& queues_;
  std::size_t queue_count_ = 0;
  std::deque<Client> clients_;
  std::deque<Addressed> to_repeat_;  // refused or unanswered
  bool is_stopped_ = false;
};

}  // namespace warren::simulation
