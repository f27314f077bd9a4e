// RetainedReplay: sends the retained messages that match new subscriptions, as fast as the client
// accepts them. Owned by Subscriptions until it is done; lives on the connection's reactor.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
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
  // A message that has a packet id and is not sent yet.
  struct Admitted {
    std::size_t index = 0;  // in the page
    Qos qos = 0;
    PacketId packet_id = 0;
    std::uint32_t subscription_id = 0;
    bool may_send = false;
  };

  bool read_page();
  bool admit(std::size_t index);
  void send(const Admitted& admitted);

  ConnectionContext& context_;
  const SubscriptionTable& table_;
  InFlight& in_flight_;
  PublishWriter& writer_;
  std::set<std::string> waiting_;     // filters for the next scan
  std::vector<std::string> scanned_;  // the filters of the current scan
  std::size_t abandoned_ = 0;         // this many of the first were unsubscribed
  std::unique_ptr<service::RetainedScan> scan_;
  service::RetainedPage page_{.is_last = true};
  std::size_t next_ = 0;           // the next message of the page to admit
  std::deque<Admitted> admitted_;  // at most the window of `in_flight_`
  bool awaits_cluster_ = false, has_read_ = false;
};

}  // namespace warren::mqtt
