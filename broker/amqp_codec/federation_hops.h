// The test that ends a message's journey through federated exchanges. It reads the header
// x-received-from in place, and allocates nothing. Pure: any thread.
#pragma once

#include <cstdint>
#include <string_view>

namespace warren::amqp {

inline constexpr std::string_view received_from_header = "x-received-from";
// Warren's additions to the server properties, and to an item of that header.
inline constexpr std::string_view cluster_id_property = "warren.cluster_id";
inline constexpr std::string_view hop_id_field = "cluster-id";

// A vhost in a cluster. Names need not be unique, so a hop that has an id is compared by that.
struct Site {
  std::string_view cluster, vhost;
  std::string_view id = cluster;
};

// Returns false if the message has made `max_hops` hops, or has come through `site`. A header that
// is not an array counts as no hops, and an item that is not a table as a hop from an unknown site.
// REQUIRES: `headers` are validated fields, without their length.
bool may_forward(std::string_view headers, std::int64_t max_hops, const Site& site);

}  // namespace warren::amqp
