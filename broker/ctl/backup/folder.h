// Folder: a directory of backups, locked for as long as this object lives. A backup is written
// under a temporary name, and gets its own name last. docs/internals/backup-format.md. One thread.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/ctl/backup/files.h"
#include "broker/ctl/backup/record_reader.h"

namespace warren::ctl::backup {

class Folder {
 public:
  // A manifest has the lowest format that fits its records, so that older versions can read it.
  static constexpr std::int64_t first_format = 1, batch_format = 2, transaction_format = 3;

  static Checked<Folder> open_to_read(const Path& path);
  // Creates it if necessary, and begins a new backup.
  static Checked<Folder> open_to_write(const Path& path);

  const Path& path() const { return path_; }
  Path data() const { return path_ / "data"; }
  // The finished backups, oldest first. Those with omissions are incomplete.
  const std::vector<std::string>& backups() const { return backups_; }
  struct Choice {
    std::string backup;
    std::string newest;  // of the same cluster; it differs if it is incomplete
  };
  // The backup for a restore into that cluster: its own newest complete one, or its newest if none
  // is complete. It takes another cluster's only if the folder has no others, and otherwise fails
  // with a list. A manifest that cannot be read fails too, if it may be the right one.
  Checked<Choice> choose_backup(const std::string& cluster_id) const;
  Checked<boost::json::object> manifest(const std::string& name) const;
  // `file` is an object that write() has returned.
  Checked<std::string> read(const std::string& name, const boost::json::value& file) const;
  // The same for a file of records, which is never in memory as a whole.
  template <typename Record>
  Checked<RecordReader<Record>> records(const std::string& name,
                                        const boost::json::value& file) const {
    auto opened = open_checked(name, file);
    if (!opened) return std::unexpected(opened.error());
    const auto size = opened->size();
    if (!size) return std::unexpected(size.error());
    return RecordReader<Record>(std::make_shared<const File>(*std::move(opened)), *size);
  }
  // Checks that file, and the data files that it names unless they are in `checked`. Returns one
  // line for each that is damaged or missing.
  std::vector<std::string> verify(const std::string& name, const boost::json::value& file,
                                  std::set<std::string>& checked) const;

  // Adds a file to the new backup, and returns its description for the manifest.
  Checked<boost::json::object> write(const std::string& file, std::string_view bytes) const;
  // The same, piece by piece.
  Checked<FileWriter> begin_file() const { return FileWriter::create(unfinished()); }
  static Checked<boost::json::object> end_file(FileWriter& writer, const std::string& file);
  // Finishes the new backup, and returns its name.
  Checked<std::string> commit(boost::json::object manifest);
  // Deletes the new backup. Its data files are kept, so that the next one need not copy them again.
  Checked<> discard() const;
  // Deletes the data files that no finished backup uses, and begins the new backup again. Returns
  // whether any of them was left by an earlier run.
  Checked<bool> start_afresh();
  // Deletes the backups of that cluster that have `keep` newer ones, and then its unused data
  // files. An incomplete backup never displaces a complete one. Deletes nothing if a manifest is
  // damaged.
  Checked<> prune(const std::string& cluster_id, std::size_t keep);

 private:
  explicit Folder(Path path) : path_(std::move(path)) {}
  Path unfinished() const { return path_ / "unfinished-backup"; }
  Checked<> lock(int flags, int operation);
  Checked<> list();
  Checked<File> open_checked(const std::string& name, const boost::json::value& file) const;

  Path path_;
  std::optional<File> lock_;
  std::vector<std::string> backups_;
  std::vector<std::string> earlier_data_;  // the sorted names in data() before the new backup
};

}  // namespace warren::ctl::backup
