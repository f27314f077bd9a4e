// The listing commands as data: path, heading, columns with the field of the HTTP API that each
// shows. Names, defaults and headings are rabbitmqctl's.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/ctl/command.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

struct Column {
  std::string_view name;
  std::string_view field = name;  // dotted path into a row, or "=text" that is the same in all
  bool as_json = false;           // shown as it came, by every formatter
};

struct Listing {
  std::string_view name;
  Help help;
  std::string_view heading;  // "{vhost}", "{user}" and "{node}" are replaced
  std::string_view path;     // the same placeholders, escaped
  std::vector<std::string_view> defaults;
  std::vector<Column> columns;
  std::string_view usage = "[COLUMN...]";  // begins with USER if the first argument is a user
  // Adjusts the listing to the command's options.
  void (*adapt)(const Options& options, Listing& listing) = nullptr;
  bool shows_timeout = false;  // "Timeout: 60.0 seconds ..." above the heading
  bool bare = false;           // print the single row's value without a table
  std::string_view member{};   // the JSON member that holds the rows; empty for a bare array
  std::function<bool(const boost::json::value& row)> keeps = nullptr;  // null: all rows
  Answer (*fetch)(const Options& options) = nullptr;                   // null: a GET of `path`
  bool is_of_streams = false;  // rabbitmq-streams lists it too, and its table has borders
};

std::span<const Listing> listings();
// For Listing::adapt.
void show_all_columns_if_verbose(const Options& options, Listing& listing);
// REQUIRES: options.command is a listing command.
int run_listing(const Options& options);

}  // namespace warren::ctl
