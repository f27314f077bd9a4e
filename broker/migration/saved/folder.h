// Folder: durable files on the machine that runs the migration. The creator supplies the
// functions. Each name has the form "directory/file". Calls block.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/migration/types.h"

namespace warren::migration {

struct Folder {
  std::string path, host;
  bool is_writable = false;
  // Returns the sorted names in a directory, and none if it does not exist.
  std::function<Outcome<std::vector<std::string>>(const std::string& directory)> list;
  // Fails if the file is damaged.
  std::function<Outcome<std::string>(const std::string& name)> read;
  // Replaces the file atomically and durably. Empty bytes delete it.
  std::function<Outcome<>(const std::string& name, std::string_view bytes)> write;
};

}  // namespace warren::migration
