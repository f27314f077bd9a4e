// StreamIndex: a replicated part's index of a stream, which keeps one message for each key. The
// index decides which messages the stream keeps, in place of retention and compaction. Their bodies
// stay in the log, so confirms, transactions and backups work as for any queue. Only a stream with
// Retention::max_keys has one. Replicated state, owned by its QueueRecord; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/base/ids.h"
#include "broker/base/state_part.h"

namespace warren::queue {

class BodyReferences;
struct Effects;
struct Enqueue;
struct QueueRecord;

enum class IndexResult : std::uint8_t {
  stored,   // the caller counts the reference to the message
  deleted,  // it has only removed its key
  refused,
};

struct IndexSearch {
  std::string_view filter;  // the index defines its syntax; an invalid one matches nothing
  Ordinal from;
  Stamp now;  // expired messages are omitted
  std::size_t max_matches = 1;
};

struct IndexMatches {
  std::vector<Ordinal> ordinals;
  std::optional<Ordinal> next;  // the next search's `from`; none: the search is complete
};

class StreamIndex {
 public:
  virtual ~StreamIndex() = default;

  // Finds a message's key in its native slice. Empty if it has none.
  virtual std::string_view key_of(std::string_view native) const = 0;
  virtual bool contains(std::string_view key) const = 0;
  // For this many new keys, with this total size.
  virtual bool has_room_for(std::uint64_t keys, std::uint64_t bytes) const = 0;
  // Appends the message to the stream, or not, and drops those that it replaces. `size` is that of
  // the whole body.
  virtual IndexResult add(const Enqueue& command, std::uint32_t size, Effects& effects) = 0;
  // Drops up to `limit` expired messages, and returns how many.
  virtual std::size_t expire(Stamp now, std::size_t limit, Effects& effects) = 0;

  virtual std::optional<Stamp> next_deadline() const = 0;
  // 0: none. REQUIRES: the stream has that message.
  virtual Stamp deadline_of(Ordinal ordinal) const = 0;
  // Does a bounded amount of work, so it may find nothing before the end.
  virtual IndexMatches search(const IndexSearch& search) const = 0;
  // The number of keys, which must be that of the stream's messages.
  virtual std::uint64_t size() const = 0;
  virtual std::uint64_t refusals() const = 0;  // because of max_keys; for metrics only
  virtual void count_refusal() = 0;
  virtual std::size_t memory_bytes() const = 0;

  // --- Snapshots, as in queue_group::ReplicatedPart, whose key prefixes they use and which
  // restores them. take_changes() is called when the stream has changed.
  virtual void snapshot(std::vector<StatePart>& parts) const = 0;
  virtual void take_changes(bool everything, std::vector<StatePart>& parts) = 0;
  // Deletes all that were taken or restored. Called before the stream is removed.
  virtual void add_deletions(std::vector<StatePart>& parts) const = 0;
};

// The arguments outlive the index. Returns null if no part indexes such a stream.
using MakeStreamIndex = std::function<std::unique_ptr<StreamIndex>(QueueRecord&, BodyReferences&)>;

}  // namespace warren::queue
