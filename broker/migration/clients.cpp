#include "broker/migration/clients.h"

#include <fmt/ranges.h>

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
      const std::string label = text_at(properties, "connection_name");
      const std::string title =
          fmt::format("user '{}' at {}{}", text_at(row, "user"), name.substr(0, name.find(" -> ")),
                      label.empty() ? "" : fmt::format(" ({})", label));
      if (properties.is_null()) {
        clients.unidentified.push_back(title);
      } else if (is_remote_link(name, properties) ||
                 (text_at(properties, "product") != "Warren" &&
                  !text_at(properties, "client_id").starts_with(migration_name))) {
        clients.known.push_back(title);
        const std::string protocol = text_at(row, "protocol");
        if (protocol.contains("AMQP 1")) clients.amqp10_in.insert(text_at(row, "vhost"));
        if (protocol.contains("MQTT")) clients.mqtt_in.insert(text_at(row, "vhost"));
      } else {
        ++clients.identified_own;
      }
    }
  return clients;
}

std::size_t Clients::count(std::size_t own) const {
  const std::size_t unidentified_own = own - std::min(own, identified_own);
  return known.size() + unidentified.size() - std::min(unidentified_own, unidentified.size());
}

std::string Clients::describe(std::size_t own) const {
  constexpr std::size_t max_named = 5;
  std::vector<std::string> names = known;
  if (count(own) > known.size())
    names.insert(names.end(), unidentified.begin(), unidentified.end());
  if (names.size() > max_named) {
    names.resize(max_named);
    names.emplace_back("and others");
  }
  const bool includes_own = count(own) > known.size() && own > identified_own;
  return fmt::format("{}{}", includes_own ? "some of these: " : "", fmt::join(names, ", "));
}

Outcome<Clients> list_clients(const Api& api, const std::vector<std::string>& vhosts,
                              const std::set<std::string>& ignored) {
  const std::string path = "connections?columns=name,vhost,user,protocol,client_properties";
  const Outcome<json::value> statistics = api.get(path);
  if (!statistics) return std::unexpected(statistics.error());
  const Outcome<json::value> tracked = api.get(path + "&disable_stats=true");
  if (!tracked) return std::unexpected(tracked.error());
  return Clients::of(*statistics, *tracked, vhosts, ignored);
}

}  // namespace warren::migration
