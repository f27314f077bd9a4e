#include "broker/ctl/kafka/access_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <string>
#include <string_view>

#include "broker/ctl/progress.h"
#include "broker/json/fields.h"

namespace warren::ctl {

namespace {

constexpr std::string_view kafka_access_usage =
    "[-p VHOST] USER [--produce TOPICS]... [--consume TOPICS]... [--group GROUPS]... "
    "[--transactional-id IDS]...";

int change_kafka_access(const Options& options, std::string_view verb, std::string_view ending) {
  boost::json::object lists;
  for (const auto& [option, list] : options.repeated) {
    std::string field = option.substr(2);
    std::ranges::replace(field, '-', '_');
    const std::string earlier = json_util::text_at(lists, field);
    lists[field] = earlier.empty() ? list : fmt::format("{},{}", earlier, list);
  }
  if (lists.empty())
    return report_usage(fmt::format("{} needs --produce, --consume, --group or --transactional-id",
                                    options.command));
  say(options, fmt::format("{} Kafka access for user \"{}\" in vhost \"{}\" ...", verb,
                           options.argument(0), options.vhost));
  const std::string path = path_of("warren/kafka/grants", {options.vhost, options.argument(0)});
  return code_of(post(options, path + std::string(ending), lists));
}

int grant_kafka_access(const Options& options) {
  return change_kafka_access(options, "Granting", "");
}

int revoke_kafka_access(const Options& options) {
  return change_kafka_access(options, "Revoking", "/revoke");
}

int list_kafka_access(const Options& options) {
  say(options, fmt::format("Listing Kafka grants in vhost \"{}\" ...", options.vhost));
  const std::string& user = options.argument(0);
  const Answer rows = fetch(
      options,
      fmt::format("/api/warren/kafka/grants?vhost={}&user={}", escape(options.vhost), escape(user)),
      user.empty() ? no_vhost(options.vhost)
                   : Missing{fmt::format("there is no user '{}' or no virtual host '{}'", user,
                                         options.vhost)});
  if (!rows) return rows.error();
  Table table{{"user", "access", "name"}, {}};
  for (const boost::json::value& row : items_of(*rows))
    table.rows.push_back({at(row, "user"), at(row, "access"), at(row, "name")});
  return show(options, table);
}

constexpr auto kafka_access_table = std::to_array<Command>({
    {"grant_kafka_access",
     Help("Lets a user produce to topics or consume from them, with groups and transactional ids",
          "-p shop anna --consume 'orders,billing.*' --group billing",
          "Each option takes names that are separated by commas, and a final * makes a name a "
          "prefix. The user keeps its other grants and permissions."),
     kafka_access_usage, 1, 1, grant_kafka_access, Prints::nothing},
    {"list_kafka_access",
     Help("Lists the grants for Kafka's topics, groups and transactional ids", "-p shop anna",
          "The patterns that list_permissions shows may allow more."),
     "[-p VHOST] [USER]", 0, 1, list_kafka_access},
    {"revoke_kafka_access",
     Help("Removes some of a user's grants for Kafka", "-p shop anna --consume orders",
          "Write the names as list_kafka_access shows them. A user who has no other grant or "
          "pattern there loses its access to the virtual host."),
     kafka_access_usage, 1, 1, revoke_kafka_access, Prints::nothing},
});

}  // namespace

std::span<const Command> kafka_access_commands() {
  return kafka_access_table;
}

}  // namespace warren::ctl
