// help, autocomplete and version: the verbs that ask no node.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "broker/config/settings.h"
#include "broker/ctl/command_line.h"
#include "broker/ctl/listings.h"
#include "broker/ctl/progress.h"
#include "broker/ctl/verbs.h"

namespace warren::ctl {

namespace {

// deploy/package/man_pages.py reads rows of this form.
void print_row(std::string_view left, std::string_view right) {
  if (left.size() > 28)
    fmt::print("  {}\n{:32}{}\n", left, "", right);
  else
    fmt::print("  {:30}{}\n", left, right);
}

void print_options() {
  fmt::print("\nOptions:\n");
  for (const CommonOption& option : common_options()) {
    std::string usage(option.usage.substr(1, option.usage.size() - 2));
    std::ranges::replace(usage, '|', ',');
    print_row(usage, option.help);
  }
}

bool is_listed(const Subject& subject, Tool tool) {
  return tool == Tool::warrenctl || std::ranges::count(subject.tools, tool) != 0;
}

int autocomplete(const Options& options) {
  for (const Subject& subject : subjects())
    for (const Verb& verb : subject.verbs)
      if (is_listed(subject, options.tool) && verb.name.starts_with(options.argument(0)))
        fmt::print("{}\n", verb.name);
  return exit_ok;
}

int help_with(std::string_view program, const std::string& name) {
  const Verb* verb = find_verb(name);
  if (verb == nullptr) {
    const std::string_view nearest = nearest_verb(name);
    fmt::print(stderr, "Command '{}' not found.\n{}\n", name,
               nearest.empty() ? fmt::format("'{} help' lists all.", program)
                               : fmt::format("Did you mean '{}'?", nearest));
    return exit_usage;
  }
  fmt::print("{}\nUsage: {} [OPTIONS] {} {}\n", verb->help, program, name, verb->usage);
  if (const auto listing = std::ranges::find(listings(), name, &Listing::name);
      listing != listings().end()) {
    fmt::print("\nColumns ({} without any):\n", fmt::join(listing->defaults, " "));
    for (const Column& column : listing->columns)
      fmt::print("  {}\n", column.name);
  }
  print_options();
  return exit_ok;
}

int help(const Options& options) {
  const std::string_view program = tool_names[std::to_underlying(options.tool)];
  if (options.has("--list-commands")) return autocomplete(options);
  if (!options.argument(0).empty()) return help_with(program, options.argument(0));
  fmt::print(
      "{0}: the command line of Warren, with the verbs of RabbitMQ's tools\n"
      "Usage: {0} [OPTIONS] VERB [ARGUMENT...]\n",
      program);
  print_options();
  for (const Subject& subject : subjects()) {
    if (!is_listed(subject, options.tool)) continue;
    fmt::print("\n{}:\n", subject.heading);
    for (const Verb& verb : subject.verbs) {
      const bool in_full =
          options.has("--verbose") && !verb.usage.empty() && verb.usage != anything;
      print_row(in_full ? fmt::format("{} {}", verb.name, verb.usage) : verb.name, verb.help);
    }
  }
  return exit_ok;
}

// Scripts choose their options by the version of RabbitMQ's tools.
int version(const Options& options) {
  const std::string number =
      options.as_rabbitmq() ? config::Settings().rabbitmq_version : WARREN_VERSION;
  if (options.as_rabbitmq()) return tell(options, number, {{"value", number}});
  fmt::print("{}\n", number);
  return exit_ok;
}

constexpr Verb verbs[] = {
    {"help", "All verbs, or the arguments of one; help --verbose has those of all",
     "[--verbose] [--list-commands] [VERB]", 0, 1, help},
    {"autocomplete", "The verbs that begin so", "[BEGINNING]", 0, 1, autocomplete},
    {"version", "Warren's version; under RabbitMQ's names, the one that it stands in for", "", 0, 0,
     version},
};

}  // namespace

std::span<const Verb> help_verbs() {
  return verbs;
}

}  // namespace warren::ctl
