// RestoreDirectory: where a restore builds its store. That becomes the node's store by one rename,
// so a node never starts with a part of an archive. It holds the lock of the node's store for as
// long as it lives. One thread.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "broker/base/result.h"
#include "broker/node/data_directory.h"

namespace warren {

// Fails if a restore has been interrupted or is running. For a start without a restore.
// It deletes the record of a completed restore if the directory has no data of a node.
Result<void> check_no_unfinished_restore(const std::filesystem::path& data_dir);

class RestoreDirectory {
 public:
  // `restore` identifies the request. Returns null if the data directory has data and has completed
  // that request, and fails if it has other data. In both cases nothing is changed. Otherwise it
  // deletes what an earlier attempt has left.
  static Result<std::unique_ptr<RestoreDirectory>> begin(const std::filesystem::path& data_dir,
                                                         std::string restore);
  RestoreDirectory(const RestoreDirectory&) = delete;
  RestoreDirectory& operator=(const RestoreDirectory&) = delete;
  // Unless it was finished or skipped, this deletes the files, and keeps the empty directory if
  // some attempt has begun to write. The restore then stays unfinished.
  ~RestoreDirectory();

  const std::filesystem::path& path() const { return path_; }
  void on_writing() { has_written_ = true; }
  // Remembers that this request was refused, so that a service which restarts is refused again.
  void refuse() const;
  Result<void> check_not_refused() const;
  // Both record the request as completed. REQUIRES: the store in path() is closed.
  Result<void> finish();
  Result<void> skip();  // the node gets its data from a cluster instead

 private:
  RestoreDirectory(const std::filesystem::path& data_dir, std::string restore, int lock);

  const DataDirectory data_;
  const std::filesystem::path store_, path_;
  const std::string restore_;
  const int lock_;
  bool is_begun_ = false, has_written_ = false;
};

}  // namespace warren
