// Claim: records the owner of one job, and the job's status. The catalog stores it as an internal
// parameter, so a node claims a job by compare-and-set, and every node can list it. Released
// versions read and write the same text. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "broker/jobs/owner.h"

namespace warren::jobs {

struct Claim {
  Owner owner;
  bool restart = false;  // an operator has requested a restart
  boost::json::object status;

  static Claim read(std::string_view text);
  std::string text() const;
};

// A node runs the job only for `run`. For `take` and `release`, it stops the job before it writes.
enum class ClaimStep : std::uint8_t { run, wait, take, release };

ClaimStep next_step(const Claim& claim, bool is_owner_alive, const Owner& self, bool is_drained);

}  // namespace warren::jobs
