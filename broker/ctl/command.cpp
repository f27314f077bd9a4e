#include "broker/ctl/command.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/edit_distance.h"
#include "broker/config/remote_path.h"
#include "broker/ctl/command_line.h"
#include "broker/ctl/commands/archive.h"
#include "broker/ctl/commands/create_certificates.h"
#include "broker/ctl/commands/move_from.h"
#include "broker/ctl/kafka/access_commands.h"
#include "broker/ctl/option_check.h"
#include "broker/ctl/placement/queue_moves.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

// A usage names a path FILE, FOLDER or DIR. An argument that is a path comes last.
int check_paths(const Command& command, const Options& options) {
  const auto check = [](std::string_view name, std::string_view kind,
                        const std::string& path) -> int {
    if (kind != "FILE" && kind != "FOLDER" && kind != "DIR") return exit_ok;
    if (kind != "FILE" && path == "-")
      return report_usage(fmt::format("{} must be a folder, not standard input or output", name));
    const auto error = config::remote_path_error(path);
    return error ? report_usage(fmt::format("{} {}", name, *error)) : exit_ok;
  };
  for (const DeclaredOption& option : options_in(command.usage))
    if (const int code = check(option.name, option.value, options.value(option.name).value_or("")))
      return code;
  std::string_view last = command.usage.substr(command.usage.rfind(' ') + 1);
  if (last.contains("FILE|-")) last = "FILE";
  return options.arguments.empty() ? exit_ok : check(last, last, options.arguments.back());
}

// Only the host of -n says where to ask. With several nodes on it another one may answer, and a
// script that resets rabbit2@host must not reset that one. "rabbit" is any broker's usual name.
int check_addressee(const Options& options) {
  const std::string meant = options.node.substr(0, options.node.find('@'));
  const bool is_name = options.node.contains('@') ||
                       (options.as_rabbitmq() && !meant.empty() && is_bare_name(meant));
  if (!is_name) return exit_ok;
  const std::string found = display_text(peek(options, own_node), "name");
  const std::string name = found.substr(0, found.find('@'));
  if (found.empty() || name == meant || (meant == "rabbit" && name == "warren")) return exit_ok;
  return report(options, exit_unavailable,
                fmt::format("node {} answers at {}, not {}: use --port to give the HTTP API port "
                            "of the node that you want",
                            found, options.target.text(), options.node));
}

}  // namespace

std::span<const Subject> subjects() {
  using enum Tool;
  static const std::vector<Subject> all{
      {"Help", help_commands(), {ctl, diagnostics, queues, streams, upgrade, plugins}},
      {"Status", status_commands(), {ctl, diagnostics}},
      {"Listings", listing_commands(), {ctl, diagnostics}},
      {"Users and permissions", user_commands(), {ctl}},
      {"Access to topics", kafka_access_commands(), {}},
      {"Virtual hosts", vhost_commands(), {ctl}},
      {"Policies and parameters", policy_commands(), {ctl}},
      {"Federation", federation_commands(), {ctl}},
      {"Queues", queue_commands(), {ctl, queues}},
      {"Messages", message_commands(), {}},
      {"Streams", stream_commands(), {ctl, streams}},
      {"Stream clients", stream_listing_commands(), {ctl, diagnostics, streams}},
      {"Topics and their consumer groups", kafka_commands(), {}},
      {"Changing topics", kafka_topic_commands(), {}},
      {"Records of topics", kafka_record_commands(), {}},
      {"Client sessions", stored_session_commands(), {}},
      {"Retained messages", retained_commands(), {}},
      {"Connections", connection_commands(), {ctl}},
      {"Definitions", definition_commands(), {ctl}},
      {"Backup and restore", backup_commands(), {}},
      {"The continuous archive", archive_commands(), {}},
      {"Failed Raft groups", failed_group_commands(), {}},
      {"Migration", move_commands(), {ctl}},
      {"This node", node_commands(), {ctl}},
      {"The cluster", member_commands(), {ctl}},
      {"A private certificate authority", authority_commands(), {}},
      {"Replicas and leaders", replica_commands(), {queues, streams}},
      {"Moving queues", queue_move_commands(), {queues}},
      {"Upgrades", upgrade_commands(), {upgrade}},
      {"Health checks", check_commands(), {diagnostics, queues, upgrade}},
      {"Failover testing", failover_commands(), {}},
      {"Diagnostics", diagnostic_commands(), {ctl, diagnostics}},
      {"Statistics and events", statistics_commands(), {ctl, diagnostics}},
      {"Plugins", plugin_commands(), {plugins}},
      {"RabbitMQ commands that succeed without doing anything", no_op_commands(), {}},
      {"RabbitMQ commands that are not supported", unsupported_commands(), {}},
  };
  return all;
}

const Command* find_command(std::string_view name) {
  for (const Subject& subject : subjects())
    if (const auto command = std::ranges::find(subject.commands, name, &Command::name);
        command != subject.commands.end())
      return &*command;
  return nullptr;
}

std::string_view nearest_command(std::string_view word) {
  std::string_view nearest;
  std::size_t least = word.size() * 2 / 3 + 1;
  for (const Subject& subject : subjects())
    for (const Command& command : subject.commands) {
      // A command that was cut short is as near as one with a slip in it.
      const bool begins = word.size() > 3 && command.name.starts_with(word);
      const std::size_t far = std::min(edit_distance(word, command.name), begins ? 2 : any_number);
      if (far >= least) continue;
      least = far;
      nearest = command.name;
    }
  return nearest;
}

int run_command(const Options& options) {
  const Command& command = *find_command(options.command);
  const std::size_t given = options.arguments.size();
  if (given < command.least || given > command.most)
    return report_usage(fmt::format("{0} takes {1}\nExample: {2} {0}{3}{4}", command.name,
                                    command.usage.empty() ? "no arguments" : command.usage,
                                    tool_names[std::to_underlying(options.tool)],
                                    command.help.example.empty() ? "" : " ", command.help.example));
  if (const int code = check_paths(command, options)) return code;
  const OptionCheck check = check_options(command, options);
  if (!check.refusal.empty()) return report_usage(check.refusal);
  for (const std::string& warning : check.warnings)
    fmt::print(stderr, "Warning: {}\n", warning);
  // A command that declares this option shows its effects instead.
  const bool is_dry_run = options.has("--dry-run");
  if (is_dry_run && !command.usage.contains("[--dry-run]")) return exit_ok;
  const auto is_among = [&](std::span<const Command> some) {
    return std::ranges::count(some, command.name, &Command::name) != 0;
  };
  if (options.as_rabbitmq() || is_among(node_commands()) || is_among(statistics_commands()))
    if (const int code = check_addressee(options)) return code;
  const int code = command.run(options);
  if (code != exit_ok || is_dry_run || command.prints == Prints::result ||
      options.formatter != Formatter::json)
    return code;
  return tell(options, "", {{"node", node_name(options)}});
}

}  // namespace warren::ctl
