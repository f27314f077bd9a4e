// CreditLink: the link credit of a simulated consumer, over the product's ConsumingFlow. It raises,
// withdraws and drains credit at random. It checks that no leader exceeds the credit, and that no
// drain ends before a message that was ready. It must not outlive its channel.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "broker/service/consume/consuming_flow.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

class CreditLink final : public service::CreditSink {
 public:
  struct Place {
    NodeId node;
    std::uint64_t channel = 0;
    GroupId group;
    QueueId queue;
    ConsumerNumber consumer;
  };
  // `receive` gets the deliveries that have credit.
  CreditLink(Cluster& cluster, const Place& place, std::function<void(queue::Delivery)> receive);

  // `empties_queue`: only drain, with ample credit.
  void step(bool empties_queue);
  void on_delivery(queue::Delivery delivery);

 private:
  void send(std::vector<queue::Delivery> deliveries) override;
  // Deliveries are received at once, so none ever waits.
  std::vector<queue::Delivery> recall(ConsumerNumber, std::size_t) override { return {}; }
  bool has_room() const override { return true; }
  bool sends_body() const override { return false; }
  bool awaits_requeues() const override { return false; }

  void set(std::uint32_t credit, bool drain);
  std::optional<Ordinal> newest_message() const;
  EntryIndex last_applied() const;
  void on_report(const service::CreditReport& report);

  Cluster& cluster_;
  const Place place_;
  const std::function<void(queue::Delivery)> receive_;
  std::uint32_t credit_ = 0;
  std::uint64_t arrived_ = 0;
  std::uint64_t allowed_ = 0;  // the highest delivery limit that a leader may have been told
  bool drains_ = false;
  std::optional<Ordinal> due_;  // was in the queue when the drain began
  Ordinal next_offset_;
  Term delivered_in_;
  const EntryIndex opened_at_ = last_applied();
  service::ConsumingFlow flow_;
};

}  // namespace warren::simulation
