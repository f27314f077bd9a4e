// Folder: a directory of backups, locked for as long as this object lives. A backup is written
// under a temporary name, and gets its own name last. docs/internals/backup-format.md. One thread.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/ctl/backup/files.h"

namespace warren::ctl::backup {

class Folder {
 public:
  static Checked<Folder> open_to_read(const Path& path);
  // Creates it if necessary, and begins a new backup.
  static Checked<Folder> open_to_write(const Path& path);

  Path data() const { return path_ / "data"; }
  // The complete backups, oldest first.
  const std::vector<std::string>& backups() const { return backups_; }
  Checked<boost::json::object> manifest(const std::string& name) const;
  // `file` is an object that write() has returned.
  Checked<std::string> read(const std::string& name, const boost::json::value& file) const;
  // Checks that file, and the data files that it names unless they are in `checked`. Returns one
  // line for each that is damaged or missing.
  std::vector<std::string> verify(const std::string& name, const boost::json::value& file,
                                  std::set<std::string>& checked) const;

  // Adds a file to the new backup, and returns its description for the manifest.
  Checked<boost::json::object> write(const std::string& file, std::string_view bytes) const;
  // Completes the new backup, and returns its name.
  Checked<std::string> commit(boost::json::object manifest);
  // Deletes all but the newest `keep` backups of that cluster, and then the unused data files.
  // Deletes nothing if a manifest cannot be read.
  Checked<> prune(const std::string& cluster_id, std::size_t keep);

 private:
  explicit Folder(Path path) : path_(std::move(path)) {}
  Path unfinished() const { return path_ / "unfinished-backup"; }
  Checked<> lock(int flags, int operation);
  Checked<> list();

  Path path_;
  std::optional<File> lock_;
  std::vector<std::string> backups_;
};

}  // namespace warren::ctl::backup
