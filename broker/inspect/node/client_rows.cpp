#include "broker/inspect/node/client_rows.h"

#include "broker/protocols/http/arguments.h"

namespace warren {

inspect::Connection row_of(const amqp091::ConnectionListing& listing, const std::string& node) {
  inspect::Connection row;
  row.name = listing.name;
  row.node = node;
  row.user = listing.user;
  row.vhost = listing.vhost;
  row.state = listing.state;
  row.auth_mechanism = listing.auth_mechanism;
  row.host = listing.host;
  row.peer_host = listing.peer_host;
  row.port = listing.port;
  row.peer_port = listing.peer_port;
  row.channels = listing.channels.size();
  row.channel_max = listing.channel_max;
  row.frame_max = listing.frame_max;
  row.timeout_s = listing.heartbeat_seconds;
  row.received_octets = listing.received_octets;
  row.sent_octets = listing.sent_octets;
  row.unsent_octets = listing.send_pending;
  row.connected_at_ms = listing.connected_at_ms;
  row.client_properties = http::rows_of(listing.client_properties);
  row.more = {listing.reads, listing.writes, listing.input_octets, listing.octets};
  return row;
}

inspect::Channel row_of(const amqp091::ConnectionListing& connection,
                        const amqp091::ChannelListing& listing, const std::string& node) {
  inspect::Channel row;
  row.connection = connection.name;
  row.number = listing.number.value;
  row.node = node;
  row.user = listing.user;
  row.vhost = listing.vhost;
  row.state = listing.state;
  row.confirm = listing.confirm;
  row.transactional = listing.transactional;
  row.consumer_count = listing.consumers.size();
  row.messages_unacknowledged = listing.unacknowledged;
  row.messages_unconfirmed = listing.unconfirmed;
  row.prefetch_count = listing.prefetch;
  row.global_prefetch_count = listing.global_prefetch;
  row.messages_uncommitted = listing.uncommitted_publishes;
  row.acks_uncommitted = listing.uncommitted_settles;
  row.more.flow = listing.flow;
  return row;
}

inspect::Consumer row_of(const amqp091::ConnectionListing& connection,
                         const amqp091::ChannelListing& channel,
                         const amqp091::ConsumerListing& listing, const std::string& node) {
  inspect::Consumer row;
  row.vhost = channel.vhost;
  row.queue = listing.queue;
  row.tag = listing.tag;
  row.node = node;
  row.user = channel.user;
  row.channel = listing.channel_name;
  row.connection = connection.name;
  row.number = listing.number;
  row.ack_required = listing.ack_required;
  row.exclusive = listing.exclusive;
  row.prefetch_count = listing.prefetch;
  row.arguments = http::rows_of(listing.arguments);
  row.more.timeout_ms = listing.timeout_ms;
  return row;
}

std::string client_rows(Asked asked, std::span<const amqp091::ConnectionListing> listings,
                        const std::string& node, inspect::Form form) {
  std::vector<inspect::Connection> connections;
  std::vector<inspect::Channel> channels;
  std::vector<inspect::Consumer> consumers;
  for (const amqp091::ConnectionListing& connection : listings) {
    if (asked == Asked::connections) connections.push_back(row_of(connection, node));
    for (const amqp091::ChannelListing& channel : connection.channels) {
      if (asked == Asked::channels) channels.push_back(row_of(connection, channel, node));
      if (asked != Asked::consumers) continue;
      for (const amqp091::ConsumerListing& consumer : channel.consumers)
        consumers.push_back(row_of(connection, channel, consumer, node));
    }
  }
  if (asked == Asked::connections) return inspect::encode_rows(connections, form);
  if (asked == Asked::channels) return inspect::encode_rows(channels, form);
  return inspect::encode_rows(consumers, form);
}

}  // namespace warren
