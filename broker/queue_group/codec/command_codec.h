// What a queue group's log holds, octet for octet (proto/command.proto): a session batch, encoded
// once by the client's node, and the entry that a leader builds around batches. Slots number the
// publishes and parts of an entry over all its batches, in order. Pure: any thread.
// Malformed input is an Error, never a crash: entries come from disks and peers.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/ids.h"
#include "broker/base/result.h"
#include "broker/queue/client_command.h"
#include "broker/queue/facts.h"
#include "broker/queue/ledger/ledger.h"
#include "broker/queue/ledger/ledger_facts.h"
#include "broker/queue/state/machine.h"

namespace warren::queue_group {

// The version of entries: this build reads every one up to this, and writes each in the lowest that
// says it all. 2: limits. 3: dead letters. 4: delayed retries, duplicates. 5: streams. 6: strict
// priorities. 7: policies, counts of returns, the use of queues that expire, batches of version 7.
// 8: what lost sessions held, and how long they keep it. 9: streams that are compacted, resets of
// their readers' offsets, batches of version 8. 10 (level 3): the entry enables stream timers.
// 11 (level 4): dispatch marks that are lowered or report deliveries, batches of version 10.
inline constexpr std::uint32_t command_version = 11;
// The same for session batches. 2: uploads. 3: delays, dead letters. 4: keys of duplicates. 7:
// holds, keys of BCC; 5 and 6 are none, for entries of those versions had no such batches. 8:
// publishers' sequence numbers, prepared messages. 9 (level 3): messages from a backup, native
// slices, annotations, transaction steps, part commands without an id. 10 (level 4): part commands
// with an id, fencing tokens, transaction steps with a partial result, batches of records.
inline constexpr std::uint32_t batch_version = 10;
// In which version a batch is written; 0: malformed, or of a newer build. Its entry is in no lower
// one, from 3 on: an older build would take what it does not know of a batch for malformed, alone
// among the replicas.
std::uint32_t version_of_batch(const Bytes& blob);

struct DecodedBatch {
  CatalogIndex catalog_index;
  std::vector<queue::ClientCommand> commands;  // origins are not in the log: zero
  bool has_part_commands = false;
};

// REQUIRES: no body over 4 GiB.
Bytes encode_batch(CatalogIndex catalog_index, std::span<const queue::ClientCommand> commands);
// The contents share the blob's buffer.
Result<DecodedBatch> decode_batch(const Bytes& blob);

struct QueueCreate {
  QueueId queue;
  std::string settings;
  bool operator==(const QueueCreate&) const = default;
};

struct QueueRemoval {
  QueueId queue;
  CatalogIndex deleted;  // the catalog had deleted it by then
  bool operator==(const QueueRemoval&) const = default;
};
// What the leader alone knew when it proposed a seal.
struct SealFound {
  bool in_use = false;     // if_unused or if_expired was asked, and does not hold
  std::uint64_t held = 0;  // handed out and not being settled: not ready
  bool operator==(const SealFound&) const = default;
};

// A dead letter that is where it goes to, or nowhere.
struct DeadLetterDone {
  QueueId queue;
  queue::DeadLetterNumber number;
  queue::VhostKey lost_in{};  // feature level 6: its vhost, if it has reached no queue
  bool operator==(const DeadLetterDone&) const = default;
};

// What the leader found for one batch. Every replica applies by it.
struct Verdicts {
  std::vector<std::uint32_t>
      full;  // positions among all queues of the batch's publishes, ascending
  std::vector<std::uint32_t> refused;          // among the batch's held and changes, ascending
  std::vector<std::vector<MessageId>> spared;  // for each purge
  std::vector<SealFound> sealed;               // for each seal
  bool operator==(const Verdicts&) const = default;
};

struct EntryBatch {
  SessionId session;
  BatchNumber number;
  BatchNumber released;  // the sender has the outcomes up to here
  Verdicts verdicts;
  Bytes blob;  // as encode_batch made it
  // If not empty, encode_entry writes this form of `blob`. decode_entry leaves it empty.
  Bytes compressed;
};

struct QueueEntry {
  Stamp stamp;
  std::vector<QueueCreate> creates;
  std::vector<QueueCreate> configures;  // that are there already
  CatalogIndex policies_at;             // PolicyBook::changed() of what these two follow
  std::vector<queue::TouchFact> touches;
  std::vector<queue::TouchFact> untouches;
  std::vector<EntryBatch> batches;
  std::vector<queue::MarkFact> marks;
  std::vector<queue::LapseFact> lapses;
  std::vector<SessionId> ended;
  std::vector<QueueRemoval> removed;
  CatalogIndex forget_removed;    // 0: nothing
  std::vector<QueueId> consumed;  // auto_delete: about to have a first consumer
  std::vector<queue::DropFact> drops;
  std::vector<queue::ReturnFact> returns;
  std::vector<DeadLetterDone> dead_done;
  std::vector<queue::ReadFact> read_through;
  std::vector<queue::UseFact> uses;
  bool enables_stream_timers = false;
  bool stores_arrivals = false;  // see queue::QueueTable::store_arrivals()
  // This entry adds no sequenced producer to these streams. Needs feature level 5.
  std::vector<QueueId> refuses_producers;
  queue::LedgerFacts ledgers;
  std::uint64_t standstill_ms = 0;  // see Standstills::total_ms(); needs feature level 6

  // True if the entry has anything other than batches.
  bool has_facts() const {
    return !creates.empty() || !configures.empty() || !touches.empty() || !untouches.empty() ||
           !marks.empty() || !lapses.empty() || !ended.empty() || !removed.empty() ||
           forget_removed || !consumed.empty() || !drops.empty() || !returns.empty() ||
           !dead_done.empty() || !read_through.empty() || !uses.empty() || enables_stream_timers ||
           stores_arrivals || !ledgers.empty();
  }
  bool empty() const { return batches.empty() && !has_facts(); }
};

std::shared_ptr<const std::string> encode_entry(const QueueEntry& entry);
// The batches' blobs share `data`, or its decompressed copy.
Result<QueueEntry> decode_entry(const std::shared_ptr<const std::string>& data);
Result<QueueEntry> decode_entry_slice(Bytes data);

// The contents of an entry by slot, for a reader that wants nothing else.
struct DecodedContents {
  std::vector<queue::Content> messages;  // and parts
  bool only_parts = true;
};
Result<DecodedContents> decode_contents(const std::shared_ptr<const std::string>& data);
Result<DecodedContents> decode_contents_slice(Bytes data);

}  // namespace warren::queue_group
