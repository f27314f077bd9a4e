// What a store says about itself before it is opened. These functions take no lock and change no
// file. If they find nothing, Database::open reports why. Any thread.
#pragma once

#include <optional>
#include <string>

#include "raft/types.h"

namespace warren::storage {

std::optional<unsigned> peek_store_version(const std::string& directory);

// The group's latest configuration, committed or not. It replays the write-ahead log in memory.
std::optional<raft::Configuration> peek_configuration(const std::string& directory,
                                                      raft::GroupId group);

}  // namespace warren::storage
