// Guard: holds back the queues whose messages the destination could lose. It asks the brokers, and
// Limits decides. Its calls block.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/shovel/api.h"
#include "broker/shovel/limits.h"
#include "broker/shovel/placing.h"

namespace warren::shovel {

using QueueName = std::pair<std::string, std::string>;  // vhost and name

std::map<QueueName, json::value> by_name(const json::value& queues);

// The rows of /api/queues, with what Limits reads of them.
Outcome<json::value> list_queues(const Api& api, const std::string& vhost);

class Guard {
 public:
  // `destination` outlives this.
  explicit Guard(const Api& destination) : destination_(destination) {}

  void learn(const json::value& definitions_of_source);
  // For every round: limits change at both ends. Takes those that it holds back out of `queues`,
  // which are the source's `rows`.
  Outcome<> judge(const std::string& vhost, Broker destination, const json::value& rows,
                  std::vector<Queue>& queues);
  const std::map<QueueName, std::string>& held_back() const { return held_back_; }

 private:
  const Api& destination_;
  json::array policies_;                        // of the source
  std::map<QueueName, std::string> held_back_;  // and why
};

}  // namespace warren::shovel
