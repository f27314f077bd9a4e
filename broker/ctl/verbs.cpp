#include "broker/ctl/verbs.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "broker/ctl/move_from.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

// How many letters must be added, dropped or replaced.
std::size_t distance(std::string_view one, std::string_view other) {
  std::vector<std::size_t> row(other.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (const char letter : one) {
    std::size_t diagonal = row[0]++;
    for (std::size_t i = 1; i < row.size(); ++i) {
      const std::size_t replaced = diagonal + (letter != other[i - 1]);
      diagonal = std::exchange(row[i], std::min({replaced, row[i] + 1, row[i - 1] + 1}));
    }
  }
  return row.back();
}

// Only the host of -n says where to ask. With several nodes on it another one may answer, and a
// script that resets rabbit2@host must not reset that one. "rabbit" is any broker's usual name.
int check_addressee(const Options& options) {
  const std::string meant = options.node.substr(0, options.node.find('@'));
  const bool is_name = options.node.contains('@') ||
                       (options.as_rabbitmq() && !meant.empty() && is_bare_name(meant));
  if (!is_name) return exit_ok;
  const std::string found = text_at(peek(options, own_node), "name");
  const std::string name = found.substr(0, found.find('@'));
  if (found.empty() || name == meant || (meant == "rabbit" && name == "warren")) return exit_ok;
  return report(options, exit_unavailable,
                fmt::format("node {} answers at {}, not {}: give the port of that one's HTTP API "
                            "with --port",
                            found, options.target.text(), options.node));
}

}  // namespace

std::span<const Subject> subjects() {
  using enum Tool;
  static const std::vector<Subject> all{
      {"Help", help_verbs(), {ctl, diagnostics, queues, streams, upgrade, plugins}},
      {"Status", status_verbs(), {ctl, diagnostics}},
      {"Listings", listing_verbs(), {ctl, diagnostics}},
      {"Users and permissions", user_verbs(), {ctl}},
      {"Virtual hosts", vhost_verbs(), {ctl}},
      {"Policies and parameters", policy_verbs(), {ctl}},
      {"Queues", queue_verbs(), {ctl, queues}},
      {"Streams", stream_verbs(), {ctl, streams}},
      {"Connections", connection_verbs(), {ctl}},
      {"Definitions", definition_verbs(), {ctl}},
      {"Moving house", move_verbs(), {ctl}},
      {"This node", node_verbs(), {ctl}},
      {"The cluster", member_verbs(), {ctl}},
      {"Copies and leaders", copy_verbs(), {queues, streams}},
      {"Upgrades", upgrade_verbs(), {upgrade}},
      {"Health checks", check_verbs(), {diagnostics, queues, upgrade}},
      {"Diagnostics", diagnostic_verbs(), {ctl, diagnostics}},
      {"Statistics and events", statistics_verbs(), {ctl, diagnostics}},
      {"Plugins", plugin_verbs(), {plugins}},
      {"Needless here", needless_verbs(), {}},
      {"Refused here", absent_verbs(), {}},
  };
  return all;
}

const Verb* find_verb(std::string_view name) {
  for (const Subject& subject : subjects())
    if (const auto verb = std::ranges::find(subject.verbs, name, &Verb::name);
        verb != subject.verbs.end())
      return &*verb;
  return nullptr;
}

std::string_view nearest_verb(std::string_view word) {
  std::string_view nearest;
  std::size_t least = word.size() * 2 / 3 + 1;
  for (const Subject& subject : subjects())
    for (const Verb& verb : subject.verbs) {
      // A verb that was cut short is as near as one with a slip in it.
      const bool begins = word.size() > 3 && verb.name.starts_with(word);
      const std::size_t far = std::min(distance(word, verb.name), begins ? 2 : any_number);
      if (far >= least) continue;
      least = far;
      nearest = verb.name;
    }
  return nearest;
}

int run_verb(const Options& options) {
  const Verb& verb = *find_verb(options.verb);
  const std::size_t given = options.arguments.size();
  if (given < verb.least || given > verb.most)
    return report_usage(
        fmt::format("{} takes {}", verb.name, verb.usage.empty() ? "no argument" : verb.usage));
  if (options.has("--dry-run")) return exit_ok;
  const auto is_among = [&](std::span<const Verb> some) {
    return std::ranges::count(some, verb.name, &Verb::name) != 0;
  };
  if (options.as_rabbitmq() || is_among(node_verbs()) || is_among(statistics_verbs()))
    if (const int code = check_addressee(options)) return code;
  const int code = verb.run(options);
  if (code != exit_ok || verb.prints == Prints::result || options.formatter != Formatter::json)
    return code;
  return tell(options, "", {{"node", node_name(options)}});
}

}  // namespace warren::ctl
