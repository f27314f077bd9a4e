// Lets the threads of a migration take turns at holding large responses and unpacked batches.
#pragma once

#include <functional>

namespace warren::migration {

inline constexpr unsigned large_data_bytes = 4u << 20;

// Called before more than that is allocated. It may block, and may be empty.
using BeforeLargeData = std::function<void()>;

}  // namespace warren::migration
