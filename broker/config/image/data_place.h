// Chooses data_dir in Warren's container image. The node and warrenctl both do, with the same
// result. docs/install/containers.md has the order. Reads directories and changes none. Any thread.
#pragma once

#include <string>

#include "broker/config/image/image_facts.h"
#include "broker/config/image/volumes.h"

namespace warren::config {

// Empty fields are not set.
struct DataWishes {
  std::string configured;   // data_dir
  std::string mnesia_path;  // see RabbitmqVariables::data_folder()
};

// Returns the directory, and fills in what `facts` says about it.
std::string choose_data_dir(const Volumes& volumes, const DataWishes& wishes, ImageFacts& facts);

// Whether this process may write to the directory, or create it.
bool can_write_or_create(const std::filesystem::path& directory);

}  // namespace warren::config
