// PublisherSession: publishes persistent messages to one queue at a steady rate, with confirms. A
// message without a confirm is sent again, by this session or the publisher's next one. Owned by a
// Client. Lives on the test's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "broker/failover_test/clients/records.h"
#include "broker/failover_test/clients/session.h"

namespace warren::failover_test {

// The state that a publisher keeps when it reconnects.
struct Publisher {
  ClientId id;
  amqp::QueueDeclare declaration;  // of its queue
  std::int64_t rate = 0;
  std::deque<PublishId> to_resend;
};

class PublisherSession final : public Session {
 public:
  PublisherSession(const Context& context, std::size_t node, Records& records,
                   std::shared_ptr<Publisher> publisher);

 private:
  void on_tick() override;
  void on_method(const amqp::Method& method) override;
  void on_end() override;
  void publish_due(Time now);
  void publish(std::optional<PublishId> previous, Time now);
  void settle(std::uint64_t number, bool multiple, bool is_confirmed);

  Records& records_;
  const std::shared_ptr<Publisher> publisher_;
  std::optional<std::uint32_t> channel_;       // in the ledger, from the first publish
  std::map<std::uint64_t, Time> unconfirmed_;  // when each was published
  Time last_tick_;
};

}  // namespace warren::failover_test
