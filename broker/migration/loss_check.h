// LossCheck: holds back the queues whose messages the destination could lose, and those that are
// paused at the source. It fetches the listings, and Limits compares them. Calls block.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/migration/addressing.h"
#include "broker/migration/api.h"
#include "broker/migration/limits.h"

namespace warren::migration {

std::map<QueueName, json::value> by_name(const json::value& queues);

// Returns the rows of /api/queues, with the columns that Limits and Queue need.
Outcome<json::value> list_queues(const Api& api, const std::string& vhost);

class LossCheck {
 public:
  // `destination` must outlive this.
  explicit LossCheck(const Api& destination) : destination_(destination) {}

  void load_definitions(const json::value& definitions_of_source);
  // Removes the queues that are held back from `queues`, which was built from the source's `rows`.
  // Call it in every round, because limits can change at either broker.
  Outcome<> check(const std::string& vhost, Broker destination, const json::value& rows,
                  std::vector<Queue>& queues);
  const std::map<QueueName, std::string>& held_back() const { return held_back_; }

 private:
  const Api& destination_;
  json::array policies_;                        // the source's
  std::map<QueueName, std::string> held_back_;  // with the reason
};

}  // namespace warren::migration
