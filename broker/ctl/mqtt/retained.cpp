// The commands for retained MQTT messages.
#include <fmt/format.h>

#include <string>

#include "broker/ctl/command.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

// `previous` is the answer to the previous request, or null.
Answer request_retained(const Options& options, const std::string& method,
                        const boost::json::value& previous) {
  const std::string path =
      fmt::format("{}?filter={}&from={}{}", path_of("warren/retained", {options.vhost}),
                  escape(options.arguments.empty() ? "#" : options.argument(0)),
                  integer_at(previous, "next"), options.has("--payload") ? "&truncate=1024" : "");
  return request(options, {method, path, ""}, no_vhost(options.vhost));
}

int list_retained_messages(const Options& options) {
  say(options, fmt::format("Listing retained messages in vhost \"{}\" ...", options.vhost));
  Table table{{"topic", "qos", "payload_bytes", "client_id", "expires_at"}, {}};
  if (options.has("--payload"))
    table.columns.insert(table.columns.end(), {"payload_encoding", "payload"});
  Answer page;
  do {
    page = request_retained(options, "GET", *page);
    if (!page) return page.error();
    for (const boost::json::value& row : items_at(*page, "messages")) {
      std::vector<boost::json::value>& cells = table.rows.emplace_back();
      for (const std::string& column : table.columns)
        cells.push_back(at(row, column));
    }
  } while (!at(*page, "next").is_null());
  return show(options, table);
}

int clear_retained_messages(const Options& options) {
  if (options.has("--all") != options.arguments.empty())
    return report_usage("clear_retained_messages takes either a topic filter or --all");
  say(options, fmt::format("Deleting retained messages in vhost \"{}\" ...", options.vhost));
  if (options.has("--all"))
    return erase(options, path_of("warren/retained", {options.vhost}), no_vhost(options.vhost));
  std::size_t deleted = 0;
  std::int64_t refused = 0;
  Answer page;
  do {
    page = request_retained(options, "DELETE", *page);
    if (!page) return page.error();
    deleted += items_at(*page, "messages").size();
    refused += integer_at(*page, "refused");
  } while (!at(*page, "next").is_null());
  say(options, fmt::format("Messages deleted: {}", deleted));
  if (refused == 0) return exit_ok;
  return report(
      options, exit_data,
      fmt::format("{} matching messages were kept, because the user may not write to their topics",
                  refused));
}

constexpr Command retained_table[] = {
    {"list_retained_messages",
     Help("Lists the retained MQTT messages that match a topic filter", "-p shop 'doors/+/state'",
          "The default filter is '#', which omits topics that begin with '$'."),
     "[-p VHOST] [--payload] [FILTER]", 0, 1, list_retained_messages},
    {"clear_retained_messages",
     Help("Deletes the retained MQTT messages that match a topic filter, or all of them",
          "-p shop 'doors/#'", "Subscribers are not notified."),
     "[-p VHOST] [--all] [FILTER]", 0, 1, clear_retained_messages, Prints::nothing},
};

}  // namespace

std::span<const Command> retained_commands() {
  return retained_table;
}

}  // namespace warren::ctl
