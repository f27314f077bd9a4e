#include "broker/ctl/option_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "broker/ctl/command_line.h"
#include "broker/ctl/option_help.h"

namespace warren::ctl {

namespace {

// With --vhost, these would change or export more than the operator meant.
constexpr auto commands_across_vhosts =
    std::to_array<std::string_view>({"backup",
                                     "close_all_user_connections",
                                     "delete_user",
                                     "export_definitions",
                                     "force_reset",
                                     "give_up_group",
                                     "grow",
                                     "import_definitions",
                                     "post_upgrade",
                                     "rebalance",
                                     "reset",
                                     "set_permissions_globally",
                                     "set_user_limits",
                                     "clear_user_limits",
                                     "set_user_tags",
                                     "shrink",
                                     "suspend_listeners",
                                     "start_archive",
                                     "stop_archive",
                                     "resume_links"});

struct Conflict {
  std::string_view command, option, other;
};

// The command would act on only one of the two.
constexpr Conflict option_conflicts[] = {
    {"close_all_connections", "--global", "--vhost"},
    {"add_super_stream", "--binding-keys", "--routing-keys"},
    {"add_super_stream", "--binding-keys", "--partitions"},
    {"add_super_stream", "--routing-keys", "--partitions"},
};

// The first option makes these listings and checks cover more than the second one selects.
constexpr Conflict option_overrides[] = {
    {"list_vhost_limits", "--global", "--vhost"},
    {"list_user_limits", "--global", "--user"},
    {"check_for_quorum_queues_without_an_elected_leader", "--across-all-vhosts", "--vhost"},
};

bool is_given(const Options& options, std::string_view option) {
  const auto value = options.value(option);
  return value && (*value != "false" || option == "--vhost");
}

bool has_both(const Options& options, const Conflict& pair) {
  return options.command == pair.command && is_given(options, pair.option) &&
         is_given(options, pair.other);
}

bool ignores_vhost(const Command& command, const Options& options) {
  return options.value("--vhost") && !command.usage.contains("[-p VHOST]") &&
         command.usage != anything;
}

bool lacks_dry_run(const Command& command, const Options& options) {
  return options.has("--dry-run") && !command.usage.contains("[--dry-run]");
}

std::string option_refusal(const Command& command, const Options& options) {
  if (lacks_dry_run(command, options) && !options.as_rabbitmq()) {
    const char* instead = command.usage.contains("[--plan]")           ? ": use --plan"
                          : command.usage.contains("[--list-targets]") ? ": use --list-targets"
                                                                       : "";
    return fmt::format("{} has no dry run, so nothing was checked or changed{}", command.name,
                       instead);
  }
  if (ignores_vhost(command, options) &&
      std::ranges::count(commands_across_vhosts, command.name) != 0)
    return fmt::format(
        "{} always covers all virtual hosts: {}", command.name,
        command.usage.contains("--vhost-pattern") ? "use --vhost-pattern" : "omit --vhost");
  for (const Conflict& pair : option_conflicts)
    if (has_both(options, pair))
      return fmt::format("give either {} or {}", pair.option, pair.other);
  return {};
}

}  // namespace

OptionCheck check_options(const Command& command, const Options& options) {
  OptionCheck check{option_refusal(command, options), {}};
  const auto ignored = [&](std::string_view option) {
    check.warnings.push_back(fmt::format("{} has no effect on {}", option, command.name));
  };
  // RabbitMQ's tools check only the command line too, and scripts rely on the exit code.
  if (lacks_dry_run(command, options))
    check.warnings.emplace_back(
        "--dry-run has checked only the command line. The command may still fail");
  // Configuration tools pass --quiet, and parse both output streams.
  if (options.as_rabbitmq() && options.quiet) return check;
  if (ignores_vhost(command, options)) ignored("--vhost");
  if (options.value("--erlang-cookie")) ignored("--erlang-cookie");
  for (const DeclaredOption& option : options_in(command.usage))
    if (options.value(option.name) && is_ignored_option(command.name, option.name))
      ignored(option.name);
  for (const Conflict& pair : option_overrides)
    if (has_both(options, pair))
      check.warnings.push_back(fmt::format("{} has no effect with {}", pair.other, pair.option));
  return check;
}

}  // namespace warren::ctl
