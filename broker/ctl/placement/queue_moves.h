// The commands that move a queue to another Raft group, and that list and cancel such moves.
// docs/operate/rebalance.md
#pragma once

#include <boost/json/value.hpp>
#include <span>
#include <string>

#include "broker/ctl/command.h"

namespace warren::ctl {

inline constexpr char queue_moves_path[] = "/api/queue-moves";
std::string queue_move_path(const std::string& vhost, const std::string& name);

// Describes a running move as the HTTP API reports it: "copying: 40% of 1024 MiB".
std::string move_progress(const boost::json::value& move);

std::span<const Command> queue_move_commands();

}  // namespace warren::ctl
