// GroupCopier: lists one queue group, and copies the contents that the folder does not have yet.
// One thread.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/ctl/backup/content_store.h"
#include "broker/ctl/backup/throttle.h"
#include "broker/queue/backup/backup_records.h"

namespace warren::ctl::backup {

class GroupCopier {
 public:
  // `name` is the group's name in the HTTP API.
  GroupCopier(const Options& options, Throttle& throttle, std::string name, ContentStore store)
      : options_(options), throttle_(throttle), name_(std::move(name)), store_(std::move(store)) {}

  // Waits until the group's leader has everything that was confirmed so far.
  Checked<> sync();
  // Replaces index() with a new listing, and returns the size of the contents that are not stored.
  Checked<std::uint64_t> list(queue::BackupRead::What what);
  // Copies those contents, except for messages that were deleted meanwhile.
  Checked<> copy();

  const std::string& index() const { return index_; }  // encoded IndexRecords
  ContentStore& store() { return store_; }
  Term term() const { return term_; }  // of the leader that answered last
  std::uint64_t copied_bytes() const { return copied_bytes_; }

 private:
  // The page is valid until the next call. It is empty if the group has ended with its node.
  Checked<queue::BackupPage> read(const queue::BackupRead& request, bool after_sync = false);
  // Returns the newest entry that the records name.
  Checked<EntryIndex> add_to_index(std::string_view records);
  Checked<> reuse_stored(std::span<const queue::BodyPart> live);
  // Returns how many of the first contents it has handled.
  Checked<std::size_t> copy_page(std::span<const queue::BodyPart> wanted);

  const Options& options_;
  Throttle& throttle_;
  const std::string name_;
  ContentStore store_;
  bool has_listed_ = false, has_ended_ = false;
  Term term_;
  std::string page_, index_;
  std::vector<queue::BodyPart> missing_;  // in the order of the log
  std::uint64_t copied_bytes_ = 0;
};

}  // namespace warren::ctl::backup
