// QueueCreator: creates the queues that JMS messages name on a link without a target. The link's
// messages wait unrouted meanwhile, so they keep their order. Owned by a PublishingLink; lives on
// its reactor.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include "broker/protocols/amqp10/links/link_channel.h"

namespace warren::amqp10 {

class QueueCreator {
 public:
  explicit QueueCreator(LinkChannel& channel) : channel_(channel) {}

  // Call it before publishing to a queue that does not exist. If the queue cannot be created, the
  // message is unroutable.
  void create(const std::string& name);
  // Why a queue could not be created for the messages that were last released.
  const std::optional<Error>& error() const { return error_; }

 private:
  void declare_next();

  LinkChannel& channel_;
  std::set<std::string> pending_;  // bounded by the link's credit
  bool is_declaring_ = false;
  std::optional<Error> error_;
};

}  // namespace warren::amqp10
