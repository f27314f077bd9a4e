#include "storage/store_memory.h"

#include <rocksdb/db.h>

namespace warren::storage {

std::uint64_t file_memory_bytes(const Database& database) {
  constexpr std::uint64_t bytes_per_blob_file = 512;
  std::uint64_t blob_files = 0, table_bytes = 0;
  database.db().GetIntProperty(database.log(), rocksdb::DB::Properties::kNumBlobFiles, &blob_files);
  database.db().GetAggregatedIntProperty(rocksdb::DB::Properties::kEstimateTableReadersMem,
                                         &table_bytes);
  return (blob_files * bytes_per_blob_file) + table_bytes;
}

}  // namespace warren::storage
