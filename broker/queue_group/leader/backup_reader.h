// BackupReader: answers a backup's requests for the group's index and for contents. It keeps no
// state between requests and pins nothing. A part of QueueLeader; pure.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "broker/base/codec.h"
#include "broker/queue_group/leader/contents.h"
#include "broker/queue_group/leader/session_streams.h"

namespace warren::queue_group {

class BackupReader {
 public:
  BackupReader(const LedGroup& group, Term term, SessionStreams& streams, Contents& contents)
      : group_(group), term_(term), streams_(streams), contents_(contents) {}

  // `request` is an encoded queue::BackupRead.
  void read(const Requester& requester, std::string_view request);
  // Copies the contents that have arrived, and asks for more or replies.
  void turn();

 private:
  struct Fetch {
    Requester requester;
    std::vector<MessageId> ids;
    std::size_t asked = 0, copied = 0;                  // positions in `ids`
    std::deque<std::shared_ptr<const Wanted>> entries;  // of the ids between the two
    std::size_t entry_bytes = 0;
    ByteWriter data;
  };

  // Returns true once it has replied.
  bool advance(Fetch& fetch);
  void ask_ahead(Fetch& fetch);
  // Returns false if the entry should exist but cannot be read.
  bool copy_entry(Fetch& fetch);
  void reply(const Requester& requester, std::string_view cursor, std::string_view data);

  const LedGroup& group_;
  const Term term_;
  SessionStreams& streams_;
  Contents& contents_;
  std::vector<Fetch> fetches_;
};

}  // namespace warren::queue_group
