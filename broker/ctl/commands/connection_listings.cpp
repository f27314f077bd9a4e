#include "broker/ctl/commands/connection_listings.h"

#include "broker/ctl/format.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

// RabbitMQ's plugins have their own names for some columns.
Listing plugin_connections(std::string_view name, const Help& help, std::string_view heading,
                           const Column& id) {
  Listing listing = list_connections();
  listing.name = name;
  listing.help = help;
  listing.heading = heading;
  listing.defaults = {id.name, "conn_name"};
  listing.columns.insert(
      listing.columns.end(),
      {id, {"conn_name", "name"}, {"connection", "name"}, {"connection_state", "state"}});
  listing.usage = "[--verbose] [COLUMN...]";
  listing.adapt = [](const Options& options, Listing& adapted) {
    if (!options.has("--verbose")) return;
    adapted.defaults.clear();
    for (const Column& column : adapted.columns)
      adapted.defaults.push_back(column.name);
  };
  return listing;
}

Listing mqtt_connections(std::string_view name, const Help& help, std::string_view heading) {
  Listing listing =
      plugin_connections(name, help, heading, {"client_id", "client_properties.client_id"});
  listing.columns.push_back({"clean_sess", "client_properties.clean_sess"});
  listing.columns.push_back({"will_msg", "client_properties.will_msg"});
  listing.columns.push_back({"exchange", "client_properties.exchange"});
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

Listing list_mqtt_connections() {
  Listing listing = mqtt_connections("list_mqtt_connections",
                                     {"Lists the MQTT connections over TCP", "client_id user"},
                                     "Listing MQTT connections ...");
  listing.keeps = [](const auto& row) { return display_text(row, "protocol").starts_with("MQTT"); };
  return listing;
}

Listing list_web_mqtt_connections() {
  Listing listing = mqtt_connections(
      "list_web_mqtt_connections", {"Lists the MQTT connections over WebSocket", "client_id user"},
      "Listing Web MQTT connections ...");
  listing.keeps = [](const auto& row) {
    return display_text(row, "protocol").starts_with("Web MQTT");
  };
  return listing;
}

Listing list_stomp_connections() {
  Listing listing = plugin_connections(
      "list_stomp_connections", {"Lists the STOMP connections", "session_id user"},
      "Listing STOMP connections ...", {"session_id", "client_properties.session_id"});
  listing.columns.push_back({"auth_login", "user"});
  listing.columns.push_back({"version", "client_properties.version"});
  listing.columns.push_back({"implicit_connect", "client_properties.implicit_connect"});
  listing.keeps = [](const auto& row) { return display_text(row, "protocol").contains("STOMP"); };
  return listing;
}

}  // namespace warren::ctl
