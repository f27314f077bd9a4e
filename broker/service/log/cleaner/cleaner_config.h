// The settings of a node's LogCleaner. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "broker/metrics/cleaner_meter.h"
#include "broker/queue/stream/cleaning_schedule.h"

namespace warren::service {

struct PassLimits {
  std::size_t map_bytes = 64u << 20;
  // A command is sent once its edits span this many rows, which bounds the pages of the index that
  // it changes, or once its batches have this size.
  std::size_t command_rows = 2048;
  std::size_t command_bytes = 512u << 10;
  std::size_t regroup_window_bytes = 32u << 20;
};

struct CleanerConfig {
  queue::CleanerTimes times{};
  PassLimits limits{};
  std::uint32_t read_bytes = 1u << 20;
  std::size_t part_bytes = 1u << 20;            // a larger batch is sent in parts
  std::uint64_t bytes_per_second = 64u << 20;   // read and written together
  bool has_thread = false;                      // otherwise its reactor does all the work
  std::function<bool()> is_low_on_disk{};       // may be empty
  std::function<bool()> is_low_on_resources{};  // regrouping then rests; may be empty
  std::shared_ptr<metrics::CleanerMeter> meter = std::make_shared<metrics::CleanerMeter>();
};

}  // namespace warren::service
