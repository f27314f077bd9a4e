// Bookkeeper: counts each message of one conversation: for the conversation, its vhost, the
// exchange, the queues and the reactor. It keeps the meters that it used last, so that a message
// costs no look-up as a rule. Owned by the conversation; its reactor.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>
#include "broker/metrics/counts.h"
#include "broker/service/broker.h"
#include "broker/service/message.h"

namespace warren::service {

struct QueueTraffic;  // traffic.h, with the next
struct VhostTraffic;

class Bookkeeper {
 public:
  Bookkeeper(Broker& broker, const std::string& vhost);

  // The publishes from here on reach these. REQUIRES: it is called again for each new catalog.
  void aim_at(std::span<const QueueId> queues);
  // `found`: by a queue, or by a program that awaits replies.
  void routed(const Message& message, bool found);
  void received(std::uint64_t body_octets, PublishTag tag);
  void confirmed() { count(metrics::Flow::confirm); }
  // A delivery, a get or an ack.
  void count(metrics::Flow what, QueueId queue);

  const metrics::Meter<metrics::Flow>& flow() const { return flow_; }
  // REQUIRES: aim_at() comes before the next publish.
  void rest() { targets_ = std::vector<QueueTraffic*>(); }
  void close();

 private:
  void count(metrics::Flow what);
  void count(metrics::Flow what, QueueTraffic& queue);
  metrics::Meter<metrics::Flow>& exchange(std::string_view name);
  void check_catalog();

  Broker& broker_;
  Traffic& traffic_;
  const std::shared_ptr<VhostTraffic> vhost_;
  metrics::Meter<metrics::Flow> flow_{metrics::Keep::minute};
  std::vector<QueueTraffic*> targets_;
  bool publishes_ = false;
  // Those below are good for this catalog only.
  CatalogIndex index_;
  std::pair<const std::string, metrics::Meter<metrics::Flow>>* exchange_ = nullptr;
  QueueId queue_id_;
  QueueTraffic* queue_ = nullptr;
};

}  // namespace warren::service
