// Workload: simulated AMQP clients: publishers that count confirms, consumers that ack, requeue,
// reject, get, close their channels, and go elsewhere when their node dies.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/clients/binders.h"
#include "tests/simulation/clients/credit_link.h"
#include "tests/simulation/clients/editing/queue_editor.h"
#include "tests/simulation/clients/preparers.h"
#include "tests/simulation/clients/publishers.h"
#include "tests/simulation/clients/queue_kinds.h"
#include "tests/simulation/clients/retainers.h"
#include "tests/simulation/clients/transactors.h"
#include "tests/simulation/cluster.h"
#include "tests/simulation/plan.h"

namespace warren::simulation {

class Workload final : public Users {
 public:
  Workload(Cluster& cluster, const Plan& plan);

  void start();
  void use_retained_messages() { retainers_.start(); }
  void stop_publishing() {
    publishing_ = false;
    publishers_.stop();
  }
  void drain() {
    draining_ = true;
    cluster_.checkers.on_drain();
    transactors_.drain();
    binders_.stop();
    retainers_.stop();
    preparers_.stop();
    editor_.stop();
  }
  // Of a stream: has everybody who reads it come to that end?
  bool all_read(QueueId queue, Ordinal end) const;
  // Consumers go, and come again.
  void rest(bool resting) {
    resting_ = resting;
    transactors_.rest(resting);
  }
  bool publish_timed() { return publishers_.publish_timed(); }
  bool declared() const { return queues_.size() == kinds_.size() + has_history_; }
  std::map<QueueId, GroupId> queues() const { return queues_; }

  void on_outcome(std::uint64_t channel, std::uint64_t tag, queue::Outcome outcome) override;
  void on_delivery(std::uint64_t channel, GroupId group, queue::Delivery delivery) override;
  void on_consumer_cancelled(std::uint64_t channel) override;
  void on_question(const Key& key) override { preparers_.on_question(key); }
  void on_refused(std::uint64_t channel, QueueId queue, std::span<const queue::Held> held) override;
  void on_node_lost(NodeId node) override;

 private:
  struct Consumer {
    QueueId queue;
    std::uint64_t channel = 0;  // 0: not connected
    NodeId node;
    bool asked = false;
    bool gets = false;                 // basic.get instead of basic.consume
    std::optional<std::string> reads;  // a stream, by that name; "": from the first message
    std::string wants;                 // x-filter
    ConsumerNumber number;             // as it was asked for last
    std::uint32_t prefetch = 0;
    CheckoutId has_all_through;            // by a receipt
    Term read_in;                          // the group's, at the last message from a stream
    std::map<queue::Held, BootTime> held;  // since when
    struct Acking {
      queue::Held held;
      BootTime since{};
    };
    std::map<std::uint64_t, Acking> acking;  // by tag
    std::shared_ptr<CreditLink> link;        // while it consumes with link credit
  };

  void declare(std::uint32_t number);
  void declare_history();
  void bind();
  using LargeDelivery = std::shared_ptr<const queue::Delivery>;
  void read_part(std::uint64_t channel, GroupId group, LargeDelivery delivery, std::size_t part);
  void check_part(const LargeDelivery& delivery, GroupId group, std::size_t part,
                  const std::optional<Bytes>& octets);
  void settle_later(std::uint64_t channel, GroupId group, QueueId queue, queue::Held held);
  void acknowledge_later(std::uint64_t channel, GroupId group, Ordinal offset, queue::Held held);
  void acknowledge(std::uint64_t channel, GroupId group, Ordinal offset, queue::Held held);
  void consumer_step(std::size_t index);
  void consume(Consumer& consumer);
  void open_link(Consumer& consumer);
  void receive(std::uint64_t channel, GroupId group, queue::Delivery delivery);
  void ask_for_receipt(Consumer& consumer);
  void get(Consumer& consumer);
  void settle(std::uint64_t channel, GroupId group, QueueId queue, queue::Held held);
  void close(Consumer& consumer);
  Consumer* consumer_of(std::uint64_t channel);

  Cluster& cluster_;
  World& world_;
  const Plan& plan_;
  std::vector<QueueKind> kinds_;  // by the queue's number
  bool has_history_;
  std::map<QueueId, GroupId> queues_;
  std::map<std::uint32_t, NodeId> declaring_;  // queue's number -> the node that was asked
  Publishers publishers_{cluster_, queues_};
  std::vector<Consumer> consumers_;
  Transactors transactors_;
  Binders binders_;
  Retainers retainers_{cluster_};
  Preparers preparers_;
  QueueEditor editor_{cluster_};
  std::uint64_t next_settle_ = 1;
  bool publishing_ = true;
  bool draining_ = false;
  bool resting_ = false;
};

}  // namespace warren::simulation
