// FolderBucket: objects as files below a root, which several machines may share. A file is written
// in the root's folder ".warren-tmp", and then renamed. get() and list() change nothing. Any
// thread.
#pragma once

#include <atomic>
#include <filesystem>
#include <utility>

#include "broker/bucket/pooled_bucket.h"

namespace warren::bucket {

class FolderBucket : public BlockingBucket {
 public:
  // `root` is absolute, without a slash at its end. The first put creates it, but not its parent.
  // `anchor` is a folder in it. Any other name A/B can be written only while that has a file A.
  // No such file is written if the root is within `data_dir`.
  explicit FolderBucket(std::filesystem::path root, std::string_view anchor = "",
                        std::filesystem::path data_dir = {})
      : root_(std::move(root)), data_dir_(std::move(data_dir)), anchor_(anchor) {}

  Result<void> put(const std::string& name, std::string_view bytes, const Call& call) override;
  Result<std::string> get(const std::string& name, const Call& call) override;
  Result<Page> list(const std::string& prefix, const std::string& after, const Call& call) override;
  Result<void> remove(const std::vector<std::string>& names, const Call& call) override;

 private:
  Result<void> check_parent() const;
  Result<void> check_outside_data_dir() const;
  Result<void> check_anchor(const std::string& name) const;
  Result<void> make_folders(const std::filesystem::path& relative) const;
  Result<void> move_into_place(const std::filesystem::path& temporary,
                               const std::string& name) const;
  void remove_stale_files();
  Result<void> walk(const std::string& folder, const std::string& prefix, const std::string& after,
                    const Call& call, Page& page) const;

  const std::filesystem::path root_, data_dir_;
  const std::string anchor_;
  std::atomic<Deadline> next_sweep_{};
};

}  // namespace warren::bucket
