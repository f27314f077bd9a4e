// The listing verbs as data: path, heading, columns with the field of the HTTP API that each shows.
// Names, defaults and headings are rabbitmqctl's.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/ctl/options.h"

namespace warren::ctl {

struct Column {
  std::string_view name;
  std::string_view field = name;  // dotted path into a row, or "=text" that is the same in all
  bool as_json = false;           // shown as it came, by every formatter
};

struct Listing {
  std::string_view name;
  std::string_view help;
  std::string_view heading;  // "{vhost}", "{user}" and "{node}" are replaced
  std::string_view path;     // the same, escaped
  std::vector<std::string_view> defaults;
  std::vector<Column> columns;
  std::string_view usage = "[COLUMN...]";  // it begins with USER where the first argument is one
  // Makes of it what the options ask for.
  void (*adapt)(const Options& options, Listing& listing) = nullptr;
  bool shows_timeout = false;  // "Timeout: 60.0 seconds ..." above the heading
  bool bare = false;           // the value of the one row, and no table
  std::string_view member{};   // of an object in which JSON has the rows; empty: they stand alone
  std::function<bool(const boost::json::value& row)> keeps = nullptr;  // null: all rows
};

std::span<const Listing> listings();
// REQUIRES: options.verb is one of them.
int run_listing(const Options& options);

}  // namespace warren::ctl
