// How RocksDB keeps the column family "log": where an entry lies, and who moves it. Design
// §2.
#pragma once

#include <rocksdb/options.h>

namespace warren::storage {

// `family`: what all column families have in common.
rocksdb::ColumnFamilyOptions log_options(rocksdb::ColumnFamilyOptions family);

}  // namespace warren::storage
