// The verbs that change something: users, permissions, vhosts, limits, policies and members. Names,
// arguments and headings are rabbitmqctl's.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "broker/ctl/options.h"

namespace warren::ctl {

struct ChangeVerb {
  std::string_view name;
  std::string_view help;
  std::string_view usage;   // of its arguments
  std::size_t least, most;  // how many of them
  int (*run)(const Options& options);
};

std::span<const ChangeVerb> change_verbs();
// REQUIRES: options.verb is one of them.
int run_change(const Options& options);

}  // namespace warren::ctl
