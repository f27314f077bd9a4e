// Keeps a node's data from the other users of its machine. The group keeps its access, because
// Kubernetes' fsGroup and containers with an arbitrary uid depend on that. Main thread.
#pragma once

#include <filesystem>

namespace warren {

// Changes the process's umask for new files, and closes the stores and the other files that earlier
// starts have left open. The data directory itself may be shared, and keeps its mode.
void close_data_to_others(const std::filesystem::path& data_dir);

}  // namespace warren
