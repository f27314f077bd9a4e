// Executes runs in parallel. Each has a process of its own, so that a failed CHECK ends only that
// run.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "tests/simulation/profiles.h"
#include "tests/simulation/run.h"

namespace warren::simulation {

// Everything that determines a run.
struct Job {
  std::uint64_t seed = 0;
  const Profile* profile = nullptr;  // null: mixed_plan()
  std::string_view mutation;
  bool calm = false;
  bool trace = false;

  // The command-line arguments that replay it.
  std::string arguments() const;
};

// Calls `on_result` for each job as it ends. A result has only the run's first violation; a process
// that ends abnormally counts as one.
void run_jobs(std::span<const Job> jobs, unsigned processes,
              const std::function<void(const Job&, const RunResult&)>& on_result);

}  // namespace warren::simulation
