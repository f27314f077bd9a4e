// Consumers: the consumers of one channel, indexed by tag and by number. Owned by the channel;
// pure: its reactor.
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>
#include "broker/amqp_codec/types.h"
#include "broker/base/ids.h"
#include "broker/service/stats/consumer_counts.h"

namespace warren::service {

class CreditFlow;

struct Consumer {
  std::string tag;
  ConsumerNumber number;
  QueueId queue;
  std::string queue_name;  // the catalog forgets it before the consumer ends
  GroupId group;
  std::uint32_t prefetch = 0;  // its own
  bool no_ack = false, exclusive = false;
  bool stream = false;  // only its own prefetch applies
  std::int32_t priority = 0;
  amqp::FieldTable arguments;
  bool cancelling = false;             // the client has asked to cancel
  bool gone = false;                   // the queue is gone, and the client has not been told yet
  bool browses = false;                // it gets copies, and the leader does not know it
  std::shared_ptr<CreditFlow> credit;  // null unless it has link credit
  ConsumerCounts activity;

  // Its messages count within the channel's shared prefetch.
  bool counts() const { return !no_ack && !stream && !credit; }
};

class Consumers {
 public:
  const std::map<std::string, Consumer>& by_tag() const { return by_tag_; }
  // Of the consumers that have link credit.
  const std::vector<CreditFlow*>& flows() const { return flows_; }
  // Null: there is none.
  Consumer* find(const std::string& tag) {
    const auto found = by_tag_.find(tag);
    return found == by_tag_.end() ? nullptr : &found->second;
  }
  Consumer* find(ConsumerNumber number) {
    const auto found = by_number_.find(number);
    return found == by_number_.end() ? nullptr : found->second;
  }
  const Consumer* find(ConsumerNumber number) const {
    const auto found = by_number_.find(number);
    return found == by_number_.end() ? nullptr : found->second;
  }

  void add(const Consumer& consumer) {
    by_number_[consumer.number] = &(by_tag_[consumer.tag] = consumer);
    if (consumer.credit) flows_.push_back(consumer.credit.get());
  }
  void remove(const Consumer& consumer) {
    std::erase(flows_, consumer.credit.get());
    by_number_.erase(consumer.number);
    by_tag_.erase(by_tag_.find(consumer.tag));
  }
  void clear() { flows_.clear(), by_number_.clear(), by_tag_.clear(); }

 private:
  std::map<std::string, Consumer> by_tag_;
  boost::container::flat_map<ConsumerNumber, Consumer*> by_number_;
  std::vector<CreditFlow*> flows_;
};

}  // namespace warren::service
