#include "storage/log_options.h"

#include <rocksdb/table.h>
#include <algorithm>
#include <cstdint>
#include <memory>

#include "storage/disk/record_filter.h"

namespace warren::storage {

// An entry that lives long enough is flushed to a blob file, which may link to its bytes in
// the write-ahead log instead of copying them (decision 0031). Compactions move only keys, and
// entries that are deleted in order are never moved. SpaceReclaimer decides when blobs are copied.
rocksdb::ColumnFamilyOptions log_options(rocksdb::ColumnFamilyOptions family) {
  family.enable_blob_files = true;
  family.min_blob_size = 512;
  // A flush makes one blob file, because only one may link to each log.
  family.blob_file_size = std::max<std::uint64_t>(
      64u << 20, family.write_buffer_size * static_cast<unsigned>(family.max_write_buffer_number));
  family.enable_blob_garbage_collection = false;
  // Tables hold only keys. Keep them small, so that deleting a range rewrites few other keys.
  family.target_file_size_base = 8 << 20;
  // The entries of one stream among hundreds are each in another block, which a replay loads too.
  auto table = *family.table_factory->GetOptions<rocksdb::BlockBasedTableOptions>();
  table.block_size = 4 << 10;
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  // Level-0 tables are small, and may accumulate while blobs are being copied.
  family.level0_slowdown_writes_trigger = 60;
  family.level0_stop_writes_trigger = 120;
  family.compaction_filter_factory = std::make_shared<RecordFilter>();
  return family;
}

}  // namespace warren::storage
