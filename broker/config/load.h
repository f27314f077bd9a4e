// Where settings come from, each overriding the one before: defaults, warren.conf and conf.d,
// RabbitMQ's files, its variables, Warren's (WARREN_ and the key in capitals, dots as underscores),
// flags (--key value). Any thread.
#pragma once

#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/config/entry.h"
#include "broker/config/settings.h"
#include "broker/config/sources/config_files.h"

namespace warren::config {

// All that is wrong, one problem a line, each with its place ("warren.conf:3: …").
using Problems = std::string;

struct Sources {
  std::vector<ConfigFile> files;                                 // a later one overrides
  std::vector<std::pair<std::string, std::string>> environment;  // all: $(NAME) may name any
  std::vector<std::pair<std::string, std::string>> flags;        // key, value
  bool has_ipv6 = false;                                         // of this machine
  // A tool only looks for the node. It may lack the node's secret files and variables, so these and
  // the rules between settings cause no problems.
  bool is_for_tool = false;
};

struct Reading {
  Settings settings;  // with problems: as far as they could be read
  Report report;

  Problems problems() const;
};

// Reads RabbitMQ's files too, where the sources lead to them. The host's name fills in what was not
// set.
Reading read_settings(const Sources& sources);
std::expected<Settings, Problems> load(const Sources& sources);

struct CommandLine {
  bool help = false;
  bool help_config = false;
  bool help_rabbitmq = false;
  bool version = false;
  bool check = false;
  std::string restore_archive;  // a URL; empty: no restore
  std::string restore_until;    // a time as it was given; empty: the newest moment
  Settings settings;
  Report report;  // without problems
};

// The broker's own command line: --config FILE, --data-dir DIR, --set key=value, and --key value or
// --key=value for every setting; --restore-archive URL, --until TIME, --check, --help…, --version.
// Reads the files.
std::expected<CommandLine, Problems> parse_command_line(std::span<const char* const> arguments,
                                                        const char* const* environment);

std::string usage();

}  // namespace warren::config
