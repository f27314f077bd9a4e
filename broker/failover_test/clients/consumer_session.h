// ConsumerSession: consumes one queue. It acknowledges a message when the next one arrives, so that
// it holds one at every fault, as a busy worker does. Owned by a Client. Lives on the test's
// thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/failover_test/clients/records.h"
#include "broker/failover_test/clients/session.h"

namespace warren::failover_test {

struct Consumer {
  ClientId id;
  amqp::QueueDeclare declaration;  // of its queue
  std::uint16_t prefetch = 0;
};

// The tag of the consumers whose own node this is.
std::string consumer_tag(std::size_t node);

class ConsumerSession final : public Session {
 public:
  ConsumerSession(const Context& context, std::size_t node, Records& records,
                  const Consumer& consumer);

  // It goes on consuming, because a cancel flags the deliveries that are on their way.
  void on_replaced() override {}

 private:
  void on_tick() override;
  void on_method(const amqp::Method& method) override;
  void on_body(std::string_view body) override;
  void on_end() override { --records_.consumers[consumer_.id.queue]; }
  void acknowledge_held();

  Records& records_;
  const Consumer consumer_;
  const std::uint32_t ledger_number_;
  std::uint64_t arriving_tag_ = 0;
  bool arriving_is_redelivered_ = false;
  std::optional<std::uint64_t> held_tag_;
  bool has_sent_cancel_ = false, is_cancelled_ = false;
};

}  // namespace warren::failover_test
