// The list_… commands.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "broker/base/secrets.h"
#include "broker/ctl/command.h"
#include "broker/ctl/commands/listings.h"
#include "broker/ctl/progress.h"
#include "broker/json/secrets.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

bool names_user(const Listing& listing) {
  return listing.usage.starts_with("USER");
}

std::string user_of(const Options& options, const Listing& listing) {
  return names_user(listing) ? options.argument(0) : options.value("--user").value_or("guest");
}

// `text` is a heading or a path, with one placeholder at most.
std::string filled(std::string_view text, const Options& options, const Listing& listing) {
  const std::size_t open = text.find('{'), close = text.find('}');
  if (open == text.npos) return std::string(text);
  const std::string_view what = text.substr(open + 1, close - open - 1);
  std::string value = what == "vhost" ? options.vhost : user_of(options, listing);
  if (what == "node") value = node_name(options);
  return std::string(text).replace(open, close - open + 1,
                                   text == listing.path ? escape(value) : value);
}

// Converts each field to [name, type, value], as rabbitmqctl writes an AMQP table in JSON.
json::value typed(const json::value& table) {
  if (!table.is_object()) return table;
  json::array fields;
  for (const auto& [name, value] : table.get_object()) {
    // In the order of json::kind.
    constexpr std::array types{"void",   "bool",    "long",  "long",
                               "double", "longstr", "array", "table"};
    fields.push_back(json::array{name, types[std::to_underlying(value.kind())], typed(value)});
  }
  return fields;
}

// A group's members as words: "warren1@h", with "-" before those that do not answer and "?" after
// learners.
json::value member_words(const json::value& members) {
  json::array words;
  if (const auto* list = members.if_array()) {
    for (const json::value& member : *list) {
      const auto* object = member.if_object();
      if (!object) return members;
      std::string word(at(member, "node").get_string());
      if (at(member, "online") == json::value(false)) word = "-" + word;
      if (at(member, "voter") == json::value(false)) word += "?";
      words.emplace_back(word);
    }
  }
  return words;
}

// The counts above 0, as in "expired=37,purged=2", or "0" if there are none.
json::value counts_text(const json::object& counts) {
  std::string text;
  for (const auto& [name, count] : counts)
    if (count != 0)
      text +=
          fmt::format("{}{}={}", text.empty() ? "" : ",", std::string_view(name), cell_text(count));
  return json::value(text.empty() ? "0" : text);
}

// Returns the columns to show, or the requested names that this command does not have.
std::expected<std::vector<const Column*>, std::string> chosen(
    const Listing& listing, const std::vector<std::string>& arguments) {
  std::vector<const Column*> columns;
  std::string unknown;
  const auto choose = [&](std::string_view name) {
    const auto found = std::ranges::find(listing.columns, name, &Column::name);
    if (found == listing.columns.end()) {
      unknown += (unknown.empty() ? "" : ",") + std::string(name);
    } else {
      columns.push_back(&*found);
    }
  };
  if (arguments.empty()) std::ranges::for_each(listing.defaults, choose);
  for (std::string_view argument : arguments) {
    while (!argument.empty()) {  // rabbitmqctl takes "name,messages" too
      const std::size_t comma = std::min(argument.find(','), argument.size());
      if (comma > 0) choose(argument.substr(0, comma));
      argument.remove_prefix(std::min(comma + 1, argument.size()));
    }
  }
  if (!unknown.empty()) return std::unexpected(unknown);
  return columns;
}

json::value cell_of(const Options& options, const Column& column, const json::value& row) {
  if (column.field.starts_with('=')) return json::value(column.field.substr(1));
  const json::value& value = at(row, column.field);
  // Configuration tools compare the values that rabbitmqctl prints with those that they have set.
  if (column.as_json && options.command.ends_with("_parameters") && !options.as_rabbitmq())
    return json::value(json::serialize(is_secret_name(display_text(row, "name"))
                                           ? json::value(hidden_secret)
                                           : json_util::without_secrets(value)));
  if (column.as_json) return json::value(json::serialize(value));
  if (column.field.starts_with("ledger.") && value.is_object() &&
      options.formatter != Formatter::json)
    return counts_text(value.get_object());
  if (options.command == "list_groups" && column.name == "members") return member_words(value);
  if (options.as_rabbitmq() && column.name == "protocol" && value == "AMQP 0-9-1")
    return options.formatter == Formatter::json ? json::array{0, 9, 1} : json::value("{0,9,1}");
  if (options.as_rabbitmq() && column.name == "protocol" && value == "AMQP 1-0")
    return options.formatter == Formatter::json ? json::array{1, 0} : json::value("{1,0}");
  if (!options.as_rabbitmq() || options.formatter != Formatter::json) return value;
  if (column.name == "arguments" || column.name == "client_properties") return typed(value);
  return value.is_null() ? json::value("") : value;
}

Table make_table(const Options& options, const Listing& listing,
                 const std::vector<const Column*>& columns, const json::array& rows) {
  Table table;
  for (const Column* column : columns)
    table.columns.emplace_back(column->name);
  for (const json::value& row : rows) {
    if (listing.keeps && !listing.keeps(row)) continue;
    std::vector<json::value>& cells = table.rows.emplace_back();
    for (const Column* column : columns)
      cells.push_back(cell_of(options, *column, row));
  }
  return table;
}

// If the heading names an object that the path does not, the rows cannot show that the object is
// missing, so it is looked up separately.
Answer fetch_rows(const Options& options, const Listing& listing) {
  if (listing.fetch != nullptr) return listing.fetch(options);
  if (listing.heading.contains("{user}")) {
    const std::string user = user_of(options, listing);
    const Missing missing{fmt::format("User \"{}\" does not exist", user), exit_no_user};
    if (Answer found = fetch(options, path_of("users", {user}), missing); !found) return found;
  }
  const bool in_vhost = listing.path.contains("{vhost}");
  if (!in_vhost && listing.heading.contains("{vhost}"))
    if (Answer found = fetch(options, path_of("vhosts", {options.vhost}), no_vhost(options.vhost));
        !found)
      return found;
  return request_with_warnings(options, {"GET", filled(listing.path, options, listing), ""},
                               in_vhost ? no_vhost(options.vhost) : Missing());
}

std::vector<Command> commands_of_listings(bool of_streams) {
  std::vector<Command> all;
  for (const Listing& each : listings()) {
    if (each.is_of_streams != of_streams) continue;
    const bool lacks_vhost = each.heading.contains("{vhost}") && each.usage == "[COLUMN...]";
    all.push_back({each.name, each.help, lacks_vhost ? "[-p VHOST] [COLUMN...]" : each.usage,
                   names_user(each), any_number, run_listing});
  }
  return all;
}

}  // namespace

int run_listing(const Options& options) {
  Listing listing = *std::ranges::find(listings(), options.command, &Listing::name);
  if (listing.adapt != nullptr) listing.adapt(options, listing);
  const auto columns =
      chosen(listing, {options.arguments.begin() + names_user(listing), options.arguments.end()});
  if (!columns) {
    return report_usage(fmt::format("Info key(s) {} are not supported", columns.error()));
  }
  if (listing.shows_timeout)
    say(options, fmt::format("Timeout: {:.1f} seconds ...",
                             static_cast<double>(options.timeout.count()) / 1e3));
  say(options, filled(listing.heading, options, listing));
  const Answer rows = fetch_rows(options, listing);
  if (!rows) return rows.error();
  if (!rows->is_array())
    return report(
        options, exit_software,
        "the node's answer is not a JSON array: check that this is the port of its HTTP API");
  if (!listing.member.empty() && options.formatter == Formatter::json)
    return tell(options, "", {{"node", node_name(options)}, {listing.member, *rows}});
  if (!listing.bare)
    return show(options, make_table(options, listing, *columns, rows->get_array()),
                listing.is_of_streams ? Formatter::pretty_table : Formatter::table);
  const json::array& found = rows->get_array();
  fmt::print("{}\n", found.empty() ? "{}" : json_text(at(found.front(), "value")));
  return exit_ok;
}

void show_all_columns_if_verbose(const Options& options, Listing& listing) {
  if (!options.has("--verbose")) return;
  listing.defaults.clear();
  for (const Column& column : listing.columns)
    listing.defaults.push_back(column.name);
}

std::span<const Command> listing_commands() {
  static const std::vector<Command> commands = commands_of_listings(false);
  return commands;
}

std::span<const Command> stream_listing_commands() {
  static const std::vector<Command> commands = commands_of_listings(true);
  return commands;
}

}  // namespace warren::ctl
