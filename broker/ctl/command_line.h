// The words of a command line as Options, by the rules of RabbitMQ's tools: options stand anywhere,
// "_" in their names is "-", and "--" ends them. Pure but for find_target.
#pragma once

#include <array>
#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "broker/ctl/options.h"

namespace warren::ctl {

// In the order of Tool.
inline constexpr std::array<std::string_view, 7> tool_names{
    "warrenctl",        "rabbitmqctl",      "rabbitmq-diagnostics", "rabbitmq-queues",
    "rabbitmq-streams", "rabbitmq-upgrade", "rabbitmq-plugins"};

struct CommonOption {
  std::string_view usage;  // as a verb declares one
  std::string_view help;
};
std::span<const CommonOption> common_options();

// `words` begin with the program's path. The verb is empty, or one that may be unknown. An error is
// a text for exit_usage.
std::expected<Options, std::string> parse_command_line(std::span<const std::string> words);

// All that the program does; gives the exit code.
int run_command_line(std::span<const std::string> words);

}  // namespace warren::ctl
