#include "broker/ctl/commands/stream_listings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "broker/ctl/commands/connection_listings.h"

namespace warren::ctl {

namespace {

// The connections, each with the number of its subscriptions.
Answer fetch_stream_connections(const Options& options) {
  Answer connections = request_with_warnings(options, {"GET", "/api/stream/connections", ""}, {});
  if (!connections || !connections->is_array()) return connections;
  const Answer consumers = fetch(options, "/api/stream/consumers?columns=connection_details");
  if (!consumers) return consumers;
  std::map<std::string, std::int64_t> counts;
  for (const boost::json::value& consumer : items_of(*consumers))
    ++counts[display_text(consumer, "connection_details.name")];
  for (boost::json::value& connection : connections->get_array())
    if (const std::int64_t count = counts[display_text(connection, "name")]; connection.is_object())
      connection.get_object()["subscriptions"] = count;
  return connections;
}

Listing list_stream_connections() {
  Listing listing = list_connections();
  listing.name = "list_stream_connections";
  listing.help = {"Lists the connections of the stream protocol", "conn_name user subscriptions"};
  listing.heading = "Listing stream connections ...";
  listing.defaults = {"node", "conn_name"};
  listing.columns.insert(listing.columns.end(), {{"conn_name", "name"},
                                                 {"connection_state", "state"},
                                                 {"heartbeat", "timeout"},
                                                 {"subscriptions"}});
  listing.usage = "[-V|--verbose] [COLUMN...]";
  listing.fetch = fetch_stream_connections;
  return listing;
}

Listing list_stream_publishers() {
  return {"list_stream_publishers",
          {"Lists the publishers of the stream protocol", "-p shop stream reference"},
          "Listing stream publishers ...",
          "/api/stream/publishers/{vhost}",
          {"publisher_id", "stream", "reference", "messages_published", "messages_confirmed",
           "messages_errored"},
          {{"connection_pid", "connection_details.name"},
           {"node", "connection_details.node"},
           {"publisher_id"},
           {"stream", "queue.name"},
           {"reference"},
           {"messages_published", "published"},
           {"messages_confirmed", "confirmed"},
           {"messages_errored", "errored"}},
          "[-p VHOST] [-V|--verbose] [COLUMN...]"};
}

Listing list_stream_consumers() {
  return {"list_stream_consumers",
          {"Lists the consumers of the stream protocol", "-p shop stream offset offset_lag",
           "list_consumers shows the lag of the consumers of all protocols."},
          "Listing stream consumers ...",
          "/api/stream/consumers/{vhost}",
          {"subscription_id", "stream", "messages_consumed", "offset", "offset_lag", "credits",
           "active", "activity_status", "properties"},
          {{"connection_pid", "connection_details.name"},
           {"node", "connection_details.node"},
           {"subscription_id"},
           {"stream", "queue.name"},
           {"messages_consumed", "consumed"},
           {"offset"},
           {"offset_lag"},
           {"credits"},
           {"active"},
           {"activity_status"},
           {"properties"}},
          "[-p VHOST] [-V|--verbose] [COLUMN...]"};
}

Listing list_stream_consumer_groups() {
  Listing listing{
      "list_stream_consumer_groups",
      {"Lists the groups of stream consumers that have a single active consumer", "-p shop"},
      "Listing stream consumer groups ...",
      "",
      {"stream", "reference", "partition_index", "consumers"},
      {{"stream"}, {"reference"}, {"partition_index"}, {"consumers"}},
      "[-p VHOST] [-V|--verbose] [COLUMN...]"};
  listing.fetch = [](const Options& options) {
    return request_with_warnings(options,
                                 {"GET", path_of("warren/streams", {options.vhost, "groups"}), ""},
                                 no_vhost(options.vhost));
  };
  return listing;
}

Listing list_stream_group_consumers() {
  Listing listing{"list_stream_group_consumers",
                  {"Lists the members of a group of stream consumers",
                   "-p shop --stream events --reference mailer"},
                  "Listing group consumers ...",
                  "",
                  {"subscription_id", "connection_name", "state"},
                  {{"subscription_id"}, {"connection_name"}, {"state"}},
                  "[-p VHOST] [--stream STREAM] [--reference GROUP] [-V|--verbose] [COLUMN...]"};
  listing.fetch = [](const Options& options) -> Answer {
    const auto path = consumer_group_path(options);
    if (!path) return std::unexpected(path.error());
    return fetch(options, *path, no_consumer_group(options));
  };
  return listing;
}

}  // namespace

std::vector<Listing> stream_listings() {
  std::vector<Listing> all{list_stream_connections(), list_stream_publishers(),
                           list_stream_consumers(), list_stream_consumer_groups(),
                           list_stream_group_consumers()};
  for (Listing& listing : all) {
    listing.is_of_streams = true;
    listing.adapt = show_all_columns_if_verbose;
  }
  return all;
}

std::expected<std::string, int> consumer_group_path(const Options& options) {
  const auto stream = options.value("--stream"), name = options.value("--reference");
  if (!stream || !name)
    return std::unexpected(report_usage(options.command + " needs --stream and --reference"));
  return path_of("warren/streams", {options.vhost, *stream, "groups", *name});
}

Missing no_consumer_group(const Options& options) {
  return {fmt::format("The group does not exist: stream '{}' in vhost '{}' has no consumer group "
                      "'{}'",
                      options.value("--stream").value_or(""), options.vhost,
                      options.value("--reference").value_or("")),
          exit_unavailable};
}

}  // namespace warren::ctl
