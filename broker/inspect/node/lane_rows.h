// Rows of listings from what one lane knows of its groups. On that lane's reactor. `node`: this
// node's name.
#pragma once

#include <string>
#include <vector>

#include "broker/cluster/lane.h"
#include "broker/inspect/listings.h"

namespace warren {

// What a queue's leader knows of it.
struct QueueTally {
  QueueId queue;
  std::string node;
  std::uint64_t ready = 0, unacknowledged = 0, consumers = 0, bytes = 0, delayed = 0, dead = 0;
  inspect::MoreOfQueue more;

  QueueTally& operator+=(const QueueTally& other);  // the counts and lengths
};
QueueTally tally_of(const queue::QueueCounts& counts, const std::string& node);

// Whom a queue with a single active consumer serves, as its leader knows.
struct ActiveConsumer {
  std::string vhost, queue;
  std::string node;  // the consumer's
  ConsumerNumber number;
  auto operator<=>(const ActiveConsumer&) const = default;
};

std::vector<QueueTally> tallies_of(cluster::Lane& lane, const std::string& node);
std::vector<ActiveConsumer> active_consumers_of(cluster::Lane& lane);
std::vector<inspect::Group> groups_of(cluster::Lane& lane);
std::vector<inspect::GroupDigest> digests_of(cluster::Lane& lane, const std::string& node);
// Where the queue is led: a row without a name, which says so, and one for each publisher that
// numbers its messages. The leader has applied all that was confirmed to anybody.
std::vector<inspect::Publisher> publishers_of(cluster::Lane& lane, QueueId queue);

}  // namespace warren
