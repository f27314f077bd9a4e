// Deletes a large file in steps. A file system that discards freed blocks blocks the disk for as
// long as that takes, and between the steps a commit can sync. Blocking: any thread.
#pragma once

#include <string>

namespace warren::storage {

// Returns false if it has changed nothing, for example because the file is small. The caller then
// deletes the file as usual. REQUIRES: nobody reads the file any more.
bool delete_gradually(const std::string& path);

}  // namespace warren::storage
