// The broker's command line, hand-read: every setting of the table is a flag.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "broker/base/secrets.h"
#include "broker/config/host_name.h"
#include "broker/config/load.h"
#include "broker/config/table.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

struct Reader {
  CommandLine line;
  Sources sources;
  Problems problems;
  bool file_named = false;
  std::string file;
  bool has_secret = false;  // a stray argument after it may be a part of it

  // Takes arguments[i] and, for a flag without '=', arguments[i + 1]. Returns how many it took.
  std::size_t take(std::span<const char* const> arguments) {
    const std::string_view argument = arguments[0];
    if (argument == "--help" || argument == "-h") return line.help = true, 1;
    if (argument == "--version" || argument == "-V") return line.version = true, 1;
    if (argument == "--help-config") return line.help_config = true, 1;
    if (argument == "--help-rabbitmq") return line.help_rabbitmq = true, 1;
    if (argument == "--check") return line.check = true, 1;
    if (!argument.starts_with("--")) {
      problems += fmt::format("unexpected argument '{}': see --help\n",
                              has_secret ? hidden_secret : argument.substr(0, argument.find('=')));
      return 1;
    }
    const std::size_t equals = argument.find('=');
    const std::string flag(argument.substr(2, equals == argument.npos ? equals : equals - 2));
    if (equals != argument.npos) return set(flag, argument.substr(equals + 1)), 1;
    if (arguments.size() < 2) {
      problems += fmt::format("--{} needs a value\n", flag);
      return 1;
    }
    return set(flag, arguments[1]), 2;
  }

  void set(const std::string& flag, std::string_view value) {
    const std::string_view key =
        flag == "set" ? value.substr(0, value.find_first_of("=: ")) : std::string_view(flag);
    has_secret |= is_secret_name(key);
    if (flag == "config") {
      file = value;
      file_named = true;
    } else if (flag == "data-dir") {
      sources.flags.emplace_back("data_dir", value);
    } else if (flag == "restore-archive" || flag == "until") {
      // A script's unset variable must not start an empty node, or restore another moment.
      if (value.empty()) problems += fmt::format("--{} needs a value\n", flag);
      (flag == "until" ? line.restore_until : line.restore_archive) = value;
    } else if (flag == "set") {
      const std::size_t equals = value.find('=');
      if (equals == value.npos) {
        problems += fmt::format("--set {}: needs key=value\n", key);
      } else {
        sources.flags.emplace_back(value.substr(0, equals), value.substr(equals + 1));
      }
    } else {
      sources.flags.emplace_back(flag, value);
    }
  }

  // A node that runs beside a RabbitMQ has been given a folder or ports of its own.
  bool is_told_nothing() const {
    const auto is_setting = [](const std::string& key) { return !key.empty(); };
    return !file_named && std::ranges::none_of(sources.flags, [&](const auto& flag) {
      return is_setting(flag.first);
    }) && std::ranges::none_of(sources.environment, [&](const auto& variable) {
      return variable.first == "RABBITMQ_CONFIG_FILE" ||
             is_setting(key_of_variable(variable.first));
    });
  }

  void read_files() {
    constexpr const char* usual = "/etc/rabbitmq";
    if (is_told_nothing() && access(usual, R_OK | X_OK) == 0)
      sources.flags.emplace_back(rabbitmq_folder_key, usual);
    if (!file_named) return;
    auto files = read_config_files(file);
    if (files)
      sources.files = *std::move(files);
    else
      problems += files.error() + "\n";
  }
};

}  // namespace

std::expected<CommandLine, Problems> parse_command_line(std::span<const char* const> arguments,
                                                        const char* const* environment) {
  Reader reader;
  for (; environment && *environment; ++environment) {
    const std::string_view variable = *environment;
    const std::size_t equals = variable.find('=');
    if (equals == variable.npos) continue;
    const std::string name(variable.substr(0, equals));
    const std::string value(variable.substr(equals + 1));
    if (name == "WARREN_CONFIG") reader.set("config", value);
    if (name == "WARREN_RESTORE_ARCHIVE") reader.line.restore_archive = trim(value);
    if (name == "WARREN_RESTORE_UNTIL") reader.line.restore_until = trim(value);
    reader.sources.environment.emplace_back(name, value);
  }
  for (std::size_t i = 1; i < arguments.size();)
    i += reader.take(arguments.subspan(i));
  CommandLine& line = reader.line;
  if (line.help || line.help_config || line.help_rabbitmq || line.version) return line;
  if (!line.restore_until.empty() && line.restore_archive.empty())
    reader.problems +=
        "--until (or WARREN_RESTORE_UNTIL) needs --restore-archive (or WARREN_RESTORE_ARCHIVE): "
        "name the archive, or remove the time\n";
  reader.read_files();
  reader.sources.has_ipv6 = has_ipv6();
  if (!reader.problems.empty()) {
    return std::unexpected(reader.problems.substr(0, reader.problems.size() - 1));
  }
  Reading reading = read_settings(reader.sources);
  if (!reading.report.problems.empty()) return std::unexpected(reading.problems());
  line.settings = std::move(reading.settings);
  line.report = std::move(reading.report);
  return line;
}

std::string usage() {
  return "Usage: warren-server [--config FILE] [--data-dir DIR] [--set KEY=VALUE]... "
         "[--KEY VALUE]...\n\n"
         "Runs one node of Warren, a clustered AMQP broker.\n"
         "KEY is any setting that --help-config lists.\n\n"
         "  --config FILE    Read settings from FILE (warren.conf or rabbitmq.conf),\n"
         "                   and from conf.d/*.conf in the same directory\n"
         "  --data-dir DIR   Store the node's data in DIR\n"
         "  --set KEY=VALUE  Override one setting; the variable WARREN_KEY also does this\n"
         "  --restore-archive URL\n"
         "                   Fill an empty node from the archive at s3://BUCKET/PREFIX or\n"
         "                   file:/FOLDER; the variable WARREN_RESTORE_ARCHIVE also does this\n"
         "  --until TIME     Restore the last moment at or before TIME, such as\n"
         "                   2027-01-05T09:30:00Z; the variable is WARREN_RESTORE_UNTIL\n"
         "  --help-config    List all settings with their defaults and descriptions\n"
         "  --help-rabbitmq  Show how RabbitMQ's keys, variables and plugins are treated\n"
         "  --check          Validate and print the settings without starting the node\n"
         "  --version        Print the version\n\n"
         "Example:\n"
         "  warren-server --config /etc/warren/warren.conf --set log.console.level=debug\n";
}

}  // namespace warren::config
