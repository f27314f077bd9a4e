#include "broker/migration/clients.h"

#include <algorithm>
#include <set>

#include "broker/migration/addressing.h"

namespace warren::migration {

namespace {

// Another broker's link or shovel must be pointed at the destination, like any other client.
bool is_remote_link(const std::string& name, const json::value& properties) {
  const std::string label = text_at(properties, "connection_name");
  return (label.starts_with("Federation link") || label.starts_with("Shovel ")) &&
         !name.contains("in-process:");
}

}  // namespace

Clients Clients::of(const json::value& statistics, const json::value& tracked,
                    const std::vector<std::string>& vhosts, const std::set<std::string>& ignored) {
  Clients clients;
  std::set<std::string> seen;
  for (const json::value* rows : {&statistics, &tracked})
    for (const json::value& row : items_of(*rows)) {
      const std::string name = text_at(row, "name");
      if (std::ranges::count(vhosts, text_at(row, "vhost")) == 0 || !seen.insert(name).second)
        continue;
      // A plugin's connection is named after its Erlang process.
      if (name.starts_with('<') || text_at(row, "protocol").starts_with("Direct")) continue;
      const json::value& properties = member(row, "client_properties");
      if (ignored.contains(text_at(properties, "connection_name"))) continue;
      if (properties.is_null())
        ++clients.unidentified;
      else if (is_remote_link(name, properties) ||
               (text_at(properties, "product") != "Warren" &&
                !text_at(properties, "client_id").starts_with(migration_name)))
        ++clients.known;
    }
  return clients;
}

std::size_t Clients::count(std::size_t own) const {
  return known + unidentified - std::min(own, unidentified);
}

Outcome<Clients> list_clients(const Api& api, const std::vector<std::string>& vhosts,
                              const std::set<std::string>& ignored) {
  const std::string path = "connections?columns=name,vhost,protocol,client_properties";
  const Outcome<json::value> statistics = api.get(path);
  if (!statistics) return std::unexpected(statistics.error());
  const Outcome<json::value> tracked = api.get(path + "&disable_stats=true");
  if (!tracked) return std::unexpected(tracked.error());
  return Clients::of(*statistics, *tracked, vhosts, ignored);
}

}  // namespace warren::migration
