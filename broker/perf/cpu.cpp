#include "broker/perf/cpu.h"

#include <fmt/format.h>

#include <ctime>

namespace warren::perf {

std::expected<double, std::string> cpu_microseconds(const std::vector<int>& pids) {
  constexpr int max_pid = 1 << 22;  // Linux's limit; a clock id would truncate a much larger number
  double sum = 0;
  for (const int pid : pids) {
    clockid_t cpu_clock = 0;
    timespec used{};
    if (pid <= 0 || pid > max_pid || clock_getcpuclockid(pid, &cpu_clock) != 0 ||
        clock_gettime(cpu_clock, &used) != 0)
      return std::unexpected(fmt::format("there is no process {}", pid));
    sum += static_cast<double>(used.tv_sec) * 1e6 + static_cast<double>(used.tv_nsec) / 1e3;
  }
  return sum;
}

}  // namespace warren::perf
