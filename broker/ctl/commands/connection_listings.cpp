#include "broker/ctl/commands/connection_listings.h"

#include <algorithm>

#include "broker/config/plugins/all_plugins.h"
#include "broker/ctl/format.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

bool is_listed_with(const config::Plugin& listed, std::string_view protocol) {
  return std::ranges::any_of(config::all_plugins, [&](const config::Plugin* plugin) {
    const bool is_included = plugin->base == &listed && plugin->connections.command.empty();
    return (plugin == &listed || is_included) && protocol.starts_with(plugin->title);
  });
}

// RabbitMQ's plugins have their own names for some columns.
Listing plugin_connections(const config::Plugin& plugin) {
  const config::ConnectionListing& described = plugin.connections;
  const Column id{described.id.first, described.id.second};
  Listing listing = list_connections();
  listing.name = described.command;
  listing.help = {described.summary, described.example};
  listing.heading = described.heading;
  listing.defaults = {id.name, "conn_name"};
  listing.columns.insert(
      listing.columns.end(),
      {id, {"conn_name", "name"}, {"connection", "name"}, {"connection_state", "state"}});
  for (const auto& [name, field] : described.columns)
    listing.columns.push_back({name, field});
  listing.keeps = [&plugin](const auto& row) {
    return is_listed_with(plugin, display_text(row, "protocol"));
  };
  listing.usage = "[--verbose] [COLUMN...]";
  listing.adapt = show_all_columns_if_verbose;
  return listing;
}

}  // namespace

Listing list_connections() {
  return {"list_connections",
          {"Lists the connections of all protocols", "name user state"},
          "Listing connections ...",
          "/api/connections",
          {"user", "peer_host", "peer_port", "state"},
          {{"pid", "name"},
           {"name"},
           {"user_provided_name"},
           {"node"},
           {"port"},
           {"host"},
           {"peer_port"},
           {"peer_host"},
           {"ssl"},
           {"state"},
           {"channels"},
           {"protocol"},
           {"auth_mechanism"},
           {"user"},
           {"vhost"},
           {"timeout"},
           {"frame_max"},
           {"channel_max"},
           {"client_properties"},
           {"connected_at"},
           {"recv_oct"},
           {"send_oct"},
           {"send_pend"},
           {"recv_cnt"},
           {"send_cnt"},
           {"container_id"},
           {"ssl_protocol"},
           {"ssl_key_exchange"},
           {"ssl_cipher"},
           {"ssl_hash"},
           {"peer_cert_subject"},
           {"peer_cert_issuer"},
           {"peer_cert_serial_number"},
           {"peer_cert_validity"}}};
}

Listing list_amqp10_connections() {
  Listing listing = list_connections();
  listing.name = "list_amqp10_connections";
  listing.help = {"Lists the AMQP 1.0 connections", "name container_id user"};
  listing.heading = "Listing AMQP 1.0 connections ...";
  listing.defaults = {"pid"};
  listing.keeps = [](const auto& row) { return display_text(row, "protocol") == "AMQP 1-0"; };
  return listing;
}

std::vector<Listing> list_plugin_connections() {
  std::vector<Listing> all;
  for (const config::Plugin* protocol : config::all_plugins)
    for (const config::Plugin* plugin : config::all_plugins)
      if (&plugin->protocol() == protocol && !plugin->connections.command.empty())
        all.push_back(plugin_connections(*plugin));
  return all;
}

}  // namespace warren::ctl
