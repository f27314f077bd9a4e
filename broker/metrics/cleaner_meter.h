// CleanerMeter: what a node's cleaner of compacted topics has done, and where it is stuck. The
// cleaner sets it after each step. Any thread.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>

namespace warren::metrics {

struct CleanerReading {
  std::uint64_t passes = 0, failed_passes = 0;
  std::uint64_t read_bytes = 0, written_bytes = 0, removed_records = 0;
  std::uint64_t regrouped_bytes = 0;
  std::uint64_t due_streams = 0;  // wait for a pass, or are in one
  std::uint64_t stuck_streams = 0;
  std::string problem;  // of one of the stuck streams, as a sentence without its full stop
};

class CleanerMeter {
 public:
  void set(const CleanerReading& reading) {
    const std::lock_guard lock(mutex_);
    reading_ = reading;
  }
  CleanerReading read() const {
    const std::lock_guard lock(mutex_);
    return reading_;
  }

 private:
  mutable std::mutex mutex_;
  CleanerReading reading_;
};

}  // namespace warren::metrics
