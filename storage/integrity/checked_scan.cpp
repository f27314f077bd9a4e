#include "storage/integrity/checked_scan.h"

#include <memory>

namespace warren::storage {

rocksdb::ReadOptions with_deleted_ranges() {
  rocksdb::ReadOptions options;
  options.ignore_range_deletions = true;
  return options;
}

rocksdb::Status scan_checked(
    rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, const std::string& first,
    const std::string& end,
    const std::function<void(std::string_view key, std::string_view value)>& visit) {
  const rocksdb::Slice bound = end;
  rocksdb::ReadOptions options = with_deleted_ranges();
  options.iterate_upper_bound = &bound;
  const std::unique_ptr<rocksdb::Iterator> keys(db.NewIterator(options, family));
  std::string value;
  for (keys->Seek(first); keys->Valid(); keys->Next()) {
    rocksdb::Status status = db.Get(rocksdb::ReadOptions(), family, keys->key(), &value);
    if (status.ok())
      visit(keys->key().ToStringView(), value);
    else if (!status.IsNotFound())
      return status;
  }
  return keys->status();
}

}  // namespace warren::storage
