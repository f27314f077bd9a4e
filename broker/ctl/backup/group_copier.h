// GroupCopier: lists one queue group, and copies the contents that the folder does not have yet.
// One thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/ctl/backup/content_store.h"
#include "broker/ctl/backup/early_offsets.h"
#include "broker/ctl/backup/folder.h"
#include "broker/ctl/backup/group_listing.h"
#include "broker/ctl/backup/group_reader.h"
#include "broker/ctl/backup/throttle.h"
#include "broker/ctl/backup/transaction_cut.h"

namespace warren::ctl::backup {

class GroupCopier {
 public:
  // `name` is the group's name in the HTTP API. The names of its data files begin with `prefix`.
  GroupCopier(const Options& options, Throttle& throttle, const Folder& folder, std::string name,
              std::string prefix);

  // Replaces listing() with a new one, and returns the size of the contents that are not stored.
  Checked<std::uint64_t> list(queue::BackupRead::What what);
  // Copies those contents, except the unreadable ones and those that were deleted meanwhile.
  Checked<> copy();
  // Appends the group's encoded SavedStates: the offsets of Kafka's groups, or all others.
  enum class State : bool { group_offsets, others };
  Checked<> copy_state(State wanted, FileWriter& file);
  // Replaces cut(). REQUIRES: the cluster has feature level 5.
  Checked<> read_cut();

  GroupReader& reader() { return reader_; }
  GroupListing& listing() { return *listing_; }  // REQUIRES: list() has succeeded
  ContentStore& store() { return store_; }
  const TransactionCut& cut() const { return cut_; }
  const EarlyOffsets& early_offsets() const { return early_offsets_; }
  // The saved state includes everything up to this entry.
  EntryIndex state_entry() const { return state_entry_; }
  bool is_unreadable(EntryIndex entry) const { return unreadable_.contains(entry); }
  std::uint64_t copied_bytes() const { return copied_bytes_; }

 private:
  Checked<> for_each_missing(const std::function<Checked<>(const queue::BodyPart&)>& visit);
  Checked<> reuse_stored();
  Checked<bool> matches_cluster(const queue::BodyPart& content);
  Checked<> copy_all(std::span<const queue::BodyPart> wanted);
  // Returns how many of the first contents it has handled.
  Checked<std::size_t> store_page(std::string_view page, std::span<const queue::BodyPart> wanted);

  const Options& options_;
  Throttle& throttle_;
  const Path scratch_directory_;
  GroupReader reader_;
  ContentStore store_;
  std::optional<GroupListing> listing_;
  TransactionCut cut_;
  EntryIndex state_entry_;
  EarlyOffsets early_offsets_;
  std::set<EntryIndex> unreadable_;
  std::uint64_t missing_bytes_ = 0, copied_bytes_ = 0;
};

}  // namespace warren::ctl::backup
