// Whether the RocksDB library that is loaded is a version that Warren is tested with. Private
// formats and symbols belong to the library, so this asks it at run time. Any thread. Decision
// 0032.
#pragma once

#include <string>
#include <string_view>

namespace warren::storage {

// Both are "MAJOR.MINOR". A program that was compiled for another version than the loaded one is
// not tested either.
bool is_tested_rocksdb(std::string_view loaded, std::string_view compiled);
bool is_tested_rocksdb();

// "RocksDB 9.9", followed by the version of the headers if that differs.
std::string describe_rocksdb();
// The line that a node logs at start if its version is not tested.
std::string untested_rocksdb_warning();

}  // namespace warren::storage
