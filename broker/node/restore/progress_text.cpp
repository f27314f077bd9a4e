#include "broker/node/restore/progress_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>

namespace warren {

std::string restored_size_text(double bytes) {
  constexpr std::array units{"KiB", "MiB", "GiB", "TiB"};
  std::size_t unit = 0;
  for (bytes /= 1024; bytes >= 1024 && unit + 1 < units.size(); ++unit)
    bytes /= 1024;
  return fmt::format("{:.1f} {}", bytes, units.at(unit));
}

std::string restore_time_text(double seconds) {
  if (seconds <= 120) return fmt::format("{:.0f} s", std::ceil(seconds));
  const auto minutes = static_cast<std::uint64_t>(std::ceil(seconds / 60));
  return minutes < 60 ? fmt::format("{} min", minutes)
                      : fmt::format("{} h {} min", minutes / 60, minutes % 60);
}

std::string restore_progress_text(const archive::ReadProgress& read, BootTime elapsed) {
  const auto bytes = static_cast<double>(std::max<std::uint64_t>(read.bytes, 1));
  const double total = std::max(static_cast<double>(read.total_bytes), bytes);
  const double rate = bytes / std::max(std::chrono::duration<double>(elapsed).count(), 0.001);
  return fmt::format("{:.0f} %, {} of {}, {}/s, {} left", std::floor(100 * bytes / total),
                     restored_size_text(bytes), restored_size_text(total), restored_size_text(rate),
                     restore_time_text((total - bytes) / rate));
}

}  // namespace warren
