// BackupWriter: writes the definitions, the indexes and the manifest of a new backup, and records
// what it lacks. One thread.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/ctl/backup/folder.h"
#include "broker/ctl/backup/group_copier.h"
#include "broker/ctl/backup/omissions.h"

namespace warren::ctl::backup {

class BackupWriter {
 public:
  explicit BackupWriter(Folder& folder) : folder_(folder) {}

  // Replaces those of an earlier call. REQUIRES: no index was written yet.
  Checked<> write_definitions(const Reply& definitions);
  // Writes the group's listing. It leaves out the queues that the definitions lack, and the
  // messages that were deleted before they could be copied. An unreadable message becomes an
  // omission, and so does a deleted one that may have been replaced by a message with its key.
  // `paused_at` is an entry that the group had applied while transfers were paused.
  Checked<> write_index(GroupCopier& group, std::string_view kind, EntryIndex paused_at);
  // Records that the group could not be read. `has_queues`: only its streams are affected.
  void omit_group(const std::string& name, const std::string& reason, bool has_queues);
  void omit(const Omission& omission) { omissions_.push_back(omission); }
  // Adds its own fields to the manifest, and returns the backup's name.
  Checked<std::string> commit(boost::json::object manifest);

  std::uint64_t messages() const { return messages_; }
  const std::vector<Omission>& omissions() const { return omissions_; }

 private:
  struct Defined {
    std::string description;
    std::uint64_t group = 0;
    bool is_stream = false, is_history = false, is_retained_store = false;
  };
  enum class Presence : std::uint8_t { stored, deleted, unreadable };

  // Adds the files of a stored record to `files`.
  static Checked<Presence> presence_of(const queue::IndexRecord& record, GroupCopier& group,
                                       std::set<std::uint32_t>& files);
  void define_deleted_queue(const queue::IndexRecord& record, std::uint64_t group);

  Folder& folder_;
  std::map<std::uint64_t, Defined> defined_;  // by queue id
  std::set<std::string> vhosts_;              // as the definitions name them
  boost::json::object definitions_;           // their file
  boost::json::array indexes_, deleted_queues_;
  std::vector<Omission> omissions_;
  std::uint64_t messages_ = 0;
  std::int64_t format_ = Folder::first_format;
};

}  // namespace warren::ctl::backup
