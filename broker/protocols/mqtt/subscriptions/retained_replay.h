// RetainedReplay: sends the retained messages that match new subscriptions, as fast as the client
// accepts them. Owned by Subscriptions until it is done; lives on the connection's reactor.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/subscriptions/in_flight.h"
#include "broker/protocols/mqtt/subscriptions/publish_writer.h"
#include "broker/protocols/mqtt/subscriptions/subscription_table.h"
#include "broker/service/retained/retained_scan.h"

namespace warren::mqtt {

class RetainedReplay {
 public:
  RetainedReplay(ConnectionContext& context, const SubscriptionTable& table, InFlight& in_flight,
                 PublishWriter& writer)
      : context_(context), table_(table), in_flight_(in_flight), writer_(writer) {}

  // REQUIRES: every node routes with the bindings of these filters.
  void add(const std::vector<std::string>& filters);
  bool awaits_first_page() const { return scan_ && !has_read_; }
  // Sends as much as it can. Returns false once everything is sent.
  bool advance();

 private:
  // The next message, from the time when it has a packet id.
  struct Admitted {
    Qos qos = 0;
    PacketId packet_id = 0;
    std::uint32_t subscription_id = 0;
  };

  bool read_page();
  bool send(const queue::Content& content);

  ConnectionContext& context_;
  const SubscriptionTable& table_;
  InFlight& in_flight_;
  PublishWriter& writer_;
  std::set<std::string> waiting_;     // filters for the next scan
  std::vector<std::string> scanned_;  // the filters of the current scan
  std::unique_ptr<service::RetainedScan> scan_;
  service::RetainedPage page_{.is_last = true};
  std::size_t sent_ = 0;  // messages of the page
  std::optional<Admitted> admitted_;
  bool awaits_cluster_ = false, has_read_ = false;
};

}  // namespace warren::mqtt
