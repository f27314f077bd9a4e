#include "tests/simulation/run_pool.h"

#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <map>
#include <sstream>

#include "broker/base/check.h"
#include "tests/simulation/mixed_features.h"
#include "tests/simulation/mutation.h"

namespace warren::simulation {

namespace {

// Writes one line of count and name for each key of the tally, and then `!` and the violation.
[[noreturn]] void run_in_child(const Job& job, std::FILE* out) {
  mutation = job.mutation;
  const Plan plan = job.profile != nullptr ? job.profile->plan : mixed_plan(job.seed);
  RunResult result = run(job.seed, job.calm ? calm_plan(plan) : plan, job.trace);
  if (job.profile == nullptr)
    for (const std::string& pair : reached_pairs(job.seed, result.tally))
      ++result.tally[pair];
  for (const auto& [name, count] : result.tally)
    fmt::print(out, "{} {}\n", count, name);
  if (!result.violations.empty()) fmt::print(out, "!{}", result.violations.front());
  std::_Exit(std::fflush(out) == 0 ? 0 : 1);
}

RunResult read_result(std::FILE* file, int status) {
  if (WIFSIGNALED(status)) return {{fmt::format("ended by signal {}", WTERMSIG(status))}, {}};
  if (WEXITSTATUS(status) != 0)
    return {{fmt::format("ended with exit code {}", WEXITSTATUS(status))}, {}};
  std::string text;
  std::rewind(file);
  for (int byte = std::fgetc(file); byte != EOF; byte = std::fgetc(file))
    text.push_back(static_cast<char>(byte));
  RunResult result;
  std::istringstream lines(text);
  std::uint64_t count = 0;
  std::string name;
  while (lines.peek() != '!' && lines >> count && std::getline(lines >> std::ws, name))
    result.tally[name] = count;
  if (lines.peek() == '!')
    result.violations.push_back(text.substr(static_cast<std::size_t>(lines.tellg()) + 1));
  return result;
}

}  // namespace

std::string Job::arguments() const {
  std::string text = fmt::format("--seed {}", seed);
  if (profile != nullptr) text += fmt::format(" --profile {}", profile->name);
  if (!mutation.empty()) text += fmt::format(" --mutation {}", mutation);
  return calm ? text + " --calm" : text;
}

void run_jobs(std::span<const Job> jobs, unsigned processes,
              const std::function<void(const Job&, const RunResult&)>& on_result) {
  struct Child {
    const Job* job;
    std::FILE* output;
  };
  std::map<pid_t, Child> children;
  for (auto next = jobs.begin(); next != jobs.end() || !children.empty();) {
    for (; next != jobs.end() && children.size() < processes; ++next) {
      std::FILE* output = std::tmpfile();
      CHECK(output != nullptr, "cannot create a temporary file: {}", std::strerror(errno));
      std::fflush(stdout);
      const pid_t pid = fork();
      CHECK(pid >= 0, "cannot start a process: {}", std::strerror(errno));
      if (pid == 0) run_in_child(*next, output);
      children[pid] = {&*next, output};
    }
    int status = 0;
    const auto ended = children.extract(waitpid(-1, &status, 0));
    if (ended.empty()) continue;
    const auto [job, output] = ended.mapped();
    const RunResult result = read_result(output, status);
    std::fclose(output);
    on_result(*job, result);
  }
}

}  // namespace warren::simulation
