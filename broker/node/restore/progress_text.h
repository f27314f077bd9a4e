// How a restore's progress is shown. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "broker/archive/restore/restore.h"
#include "broker/base/clock.h"

namespace warren {

// "3.3 GiB"
std::string restored_size_text(double bytes);
// "15 s", "3 min" or "2 h 5 min"
std::string restore_time_text(double seconds);
// "37 %, 1.2 GiB of 3.3 GiB, 142.0 MiB/s, 15 s left", by the average rate so far.
std::string restore_progress_text(const archive::ReadProgress& read, BootTime elapsed);

}  // namespace warren
