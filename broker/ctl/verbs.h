// All verbs. A verb is a function, and a row in the table at the end of its subject's file. Its
// options, its help, the manual page and the completion are made from that row.
#pragma once

#include <cstddef>
#include <limits>
#include <span>
#include <string_view>

#include "broker/ctl/options.h"

namespace warren::ctl {

inline constexpr std::size_t any_number = std::numeric_limits<std::size_t>::max();
// The usage of a verb that reads neither arguments nor options.
inline constexpr std::string_view anything = "...";

// A verb without a result of its own prints {"result": "ok"} where JSON is asked for.
enum class Prints : bool { result, nothing };

struct Verb {
  std::string_view name;
  std::string_view help;
  // It declares the options: "[--flag]", "[-f|--flag]", "[--option VALUE]", "[--number N]".
  std::string_view usage;
  std::size_t least, most;  // arguments
  int (*run)(const Options& options);
  Prints prints = Prints::result;
};

struct Subject {
  std::string_view heading;
  std::span<const Verb> verbs;
  std::vector<Tool> tools;  // whose help lists it, beside warrenctl's
};

std::span<const Subject> subjects();
const Verb* find_verb(std::string_view name);
// The verb that an unknown word is most like; empty: none is.
std::string_view nearest_verb(std::string_view word);
// REQUIRES: options.verb is one.
int run_verb(const Options& options);

std::span<const Verb> status_verbs(), node_verbs(), check_verbs(), diagnostic_verbs();
std::span<const Verb> listing_verbs(), user_verbs(), vhost_verbs(), policy_verbs();
std::span<const Verb> queue_verbs(), connection_verbs(), stream_verbs(), definition_verbs();
std::span<const Verb> member_verbs(), upgrade_verbs(), copy_verbs(), plugin_verbs();
std::span<const Verb> statistics_verbs(), help_verbs(), needless_verbs(), absent_verbs();

int rebalance(const Options& options);  // which is post_upgrade too

}  // namespace warren::ctl
