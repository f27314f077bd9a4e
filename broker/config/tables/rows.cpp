#include "broker/config/tables/rows.h"

#include <utility>

#include "broker/config/auth/auth_rows.h"

namespace warren::config {

namespace tables {

Assign port_into(Endpoint S::* where) {
  return [where](S& s, Text, Text value) { return keep((s.*where).port, parse_port(value)); };
}

Assign host_into(Endpoint S::* where) {
  return [where](S& s, Text, Text value) -> std::string {
    if (value.empty()) return "an address is needed";
    (s.*where).host = without_brackets(value);
    return {};
  };
}

Parsed<Endpoint> parse_listener(Text value) {
  Parsed<Endpoint> endpoint = parse_endpoint(value, "0.0.0.0", 0);
  if (endpoint && parse_port(value)) endpoint->host.clear();
  return endpoint;
}

namespace {

Rows make_table() {
  Rows all;
  const auto add = [&](Rows rows) {
    for (Setting& row : rows)
      all.push_back(std::move(row));
  };
  // In the order of the reference page.
  add(node_rows());
  add(http_rows());
  add(tls_rows());
  add(trust_store_rows());
  add(web_rows());
  add(web_oauth_rows());
  add(response_header_rows());
  add(cluster_rows());
  add(formation_rows());
  add(member_rows());
  add(user_rows());
  add(login_rows());
  add(oauth2_backend_rows());
  add(ldap_backend_rows());
  add(http_backend_rows());
  add(vhost_rows());
  add(tag_rows());
  add(amqp_rows());
  add(message_rows());
  for (const Plugin* protocol : all_plugins)
    for (const Plugin* plugin : all_plugins) {
      if (&plugin->protocol() != protocol) continue;
      add(plugin_listener_rows(*plugin));
      if (plugin->rows != nullptr) add(plugin->rows());
    }
  add(resource_rows());
  add(timing_rows());
  add(diagnose_rows());
  add(s3_rows());
  add(log_rows());
  add(log_output_rows());
  return all;
}

}  // namespace

}  // namespace tables

std::span<const Setting> all_settings() {
  static const tables::Rows table = tables::make_table();
  return table;
}

}  // namespace warren::config
