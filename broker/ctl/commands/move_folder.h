// The folder in which move_from saves messages. Each file ends in its checksum.
#pragma once

#include <optional>
#include <string>

#include "broker/migration/saved/folder.h"

namespace warren::ctl {

// Without a path it is in the user's state directory, or else in the working directory. It is
// created with its first file.
migration::Folder move_folder(const std::optional<std::string>& path);

}  // namespace warren::ctl
