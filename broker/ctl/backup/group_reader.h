// GroupReader: sends a backup's requests to the leader of one queue group, and finds out which of
// its log entries cannot be read. One thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "broker/ctl/backup/files.h"
#include "broker/queue/backup/backup_records.h"

namespace warren::ctl::backup {

std::unexpected<Failure> malformed_answer();

class GroupReader {
 public:
  // `name` is the group's name in the HTTP API.
  GroupReader(const Options& options, std::string name)
      : options_(options), name_(std::move(name)) {}

  // Asks the suspended replica on the node with this id instead of the leader.
  void set_source(std::int64_t node) { source_ = "/" + std::to_string(node); }
  // Waits until the group's leader has everything that was confirmed so far.
  Checked<> sync();
  // The page is valid until the next call. It is empty if the group has ended with its node.
  Checked<queue::BackupPage> read(const queue::BackupRead& request, bool after_sync = false);
  // Returns the data of a BackupPage with the first contents, or nothing if no replica can read the
  // entry of the very first. REQUIRES: `wanted` is sorted, not empty, and fits a request.
  Checked<std::optional<std::string_view>> fetch(std::span<const queue::BodyPart> wanted);
  void release() { std::string().swap(page_); }

  const std::string& name() const { return name_; }
  // Both are those of the leader's last answer.
  Term term() const { return term_; }
  EntryIndex applied() const { return applied_; }
  bool has_ended() const { return has_ended_; }

 private:
  using Timeout = std::optional<std::chrono::milliseconds>;
  // With a timeout, a request that fails is not repeated.
  Checked<queue::BackupPage> ask_leader(const queue::BackupRead& request, bool after_sync,
                                        Timeout timeout);

  const Options& options_;
  const std::string name_;
  std::string source_;
  bool has_ended_ = false;
  Term term_;
  EntryIndex applied_;
  std::string page_;
  std::size_t suspects_ = 0;    // one of the next so many entries has failed a request
  std::size_t unanswered_ = 0;  // entries for which the leader has neither a content nor an error
};

}  // namespace warren::ctl::backup
