// What a store says about itself before it is opened. These functions take no lock and change no
// file. An error says why the store cannot be read, but only Database::open explains damage. Any
// thread.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "raft/types.h"

namespace warren::storage {

// Nothing: there is no store, or its creation has not finished.
std::expected<std::optional<unsigned>, std::string> peek_store_version(
    const std::string& directory);

// The group's latest configuration, committed or not, or nothing if the store lacks the group. It
// replays the write-ahead log in memory.
std::expected<std::optional<raft::Configuration>, std::string> peek_configuration(
    const std::string& directory, raft::GroupId group);

}  // namespace warren::storage
