// RetainedCopy: copies retained MQTT messages to Warren, without delivering them to subscribers.
// Warren lists its topics. RabbitMQ does not, so only the topics that are known are read there. A
// copy never replaces what a client has retained at the destination. Calls block.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/migration/api.h"

namespace warren::migration {

// Whether a client can subscribe to exactly this topic.
bool is_topic_name(std::string_view topic);

// Whether a Warren has retained messages in the vhost.
Outcome<bool> has_retained_messages(const Api& broker, const std::string& vhost);

class RetainedCopy {
 public:
  struct Options {
    Uri mqtt;  // of the source; its port is 0 if it has no listener
    bool from_rabbitmq = false;
    std::vector<std::string> topics;  // that the operator has named
  };

  // Both must outlive this.
  RetainedCopy(const Api& source, const Api& destination, Options options)
      : source_(source), destination_(destination), options_(std::move(options)) {}

  // The topic of this routing key may have a retained message.
  void add_routing_key(const std::string& vhost, std::string_view key);
  // Copies the changes since the last call. Returns how many messages that were.
  Outcome<std::size_t> copy(const std::string& vhost);

 private:
  struct Vhost {
    std::set<std::string> keys;                 // that may have a retained message
    std::map<std::string, std::size_t> copied;  // a hash of the message, by topic
  };
  class Writer;

  // From the name that the source delivers to the one for the destination.
  Outcome<std::map<std::string, std::string>> topics_of(const std::string& vhost);

  const Api& source_;
  const Api& destination_;
  const Options options_;
  std::map<std::string, Vhost> vhosts_;
};

}  // namespace warren::migration
