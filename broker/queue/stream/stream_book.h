// What a stream's record keeps beside its messages: when they came, so that a reader can begin at a
// time and old ones can go by age; and how far each tracked consumer has read. Part of the
// replicated state, owned by a QueueRecord; pure: any thread, one at a time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/queue/delivery.h"
#include "broker/queue/index/message_list.h"
#include "broker/queue/stream/stream_reading.h"

namespace warren::queue {

class StreamBook {
 public:
  // Times are told to a second: a run of messages that came within one costs one entry.
  static constexpr std::uint64_t run_ms = 1000;
  // Clients make up tags. Once a stream has this many offsets, further automatic ones are
  // provisional, and it keeps as many of those. Below feature level 6 it is the limit of all.
  static constexpr std::size_t most_readers = 4096;
  static constexpr std::size_t max_offsets = 16384;

  // A stamp that falls counts as part of the last run. REQUIRES: ordinals ascend.
  void note(Ordinal ordinal, Stamp stamp);
  // When the run of that message began.
  Stamp time_of(Ordinal ordinal) const;
  // What came at `stamp` or later stands at or above this, and at most a second's messages before.
  // Nothing: nothing came so late.
  std::optional<Ordinal> since(Stamp stamp) const;
  // Everything below came before `stamp`. Nothing: that is not known of any.
  std::optional<Ordinal> before(Stamp stamp) const;
  // The oldest run's messages came before this. REQUIRES: runs() > 0.
  Stamp first_run_end() const { return runs_.front().began.next(run_ms); }
  // All messages came before this. REQUIRES: runs() > 0.
  Stamp last_run_end() const { return runs_.back().began.next(run_ms); }
  // Messages below `first` are gone.
  void trim(Ordinal first);
  // The same, but first() stays: the cleaner has left a gap before that message.
  void trim_times(Ordinal first);
  // For a restore: the offsets from `first` to the oldest message are a gap that the cleaner left.
  void extend_back(Ordinal first) { first_ = std::min(first_, first); }
  // Everything below is gone; from here on, everything is there but for gaps.
  Ordinal first() const { return first_; }
  // A message went from among those that are left in `messages`.
  void note_gap(const MessageList& messages);
  // How often one did since this object was made: who read ahead looks again when there are more.
  std::uint64_t gaps() const { return gaps_; }

  // Adds the tag if it is new, for the call that follows. At a limit, the least recently used
  // provisional offset is forgotten. Only a requested offset can displace one that is not
  // provisional, so an automatic one may find no room, and the result is false then.
  bool admit(std::string_view tag, OffsetKind kind);
  // The consumers of that tag are there, and have acknowledged everything below `next`. Falls
  // by a reset alone.
  void read_through(std::string_view tag, Ordinal next);
  std::optional<Ordinal> read_through(std::string_view tag) const;
  // The next consumer of that tag begins there: the one way back.
  void reset(std::string_view tag, Ordinal next, Seniority at = {});
  // Consumers below this seniority were registered before the tag's last recorded reset.
  Seniority reset_at(std::string_view tag) const;
  bool has_recorded_resets() const;
  // How often that was done since this object was made: who waits for one counts.
  std::uint64_t resets() const { return resets_; }
  std::size_t readers() const { return readers_.size(); }
  // Of (tag, next), by tag.
  template <typename Visit>
  void for_each_reader(Visit&& visit) const {
    for (const auto& [tag, reader] : readers_)
      visit(std::string_view(tag), reader.next);
  }

  std::size_t runs() const { return runs_.size(); }
  std::size_t memory_octets() const;

  void encode(ByteWriter& out) const;
  // REQUIRES: nothing was ever in it. False: malformed.
  bool decode(ByteReader& in);
  // Feature level 5: reset_at() of each tag. REQUIRES: decode() comes first.
  void encode_resets(ByteWriter& out) const;
  void decode_resets(ByteReader& in);
  // Feature level 6: which offsets are provisional. REQUIRES: decode() comes first.
  std::size_t provisional_offsets() const;
  void encode_provisional(ByteWriter& out) const;
  void decode_provisional(ByteReader& in);

 private:
  struct Run {
    Ordinal first;
    Stamp began;
  };
  Ordinal first_;
  std::uint64_t gaps_ = 0;  // not in snapshots
  std::deque<Run> runs_;    // ascending in both
  struct Reader {
    Ordinal next;
    std::uint64_t turn = 0;  // when it was heard of last
    Seniority reset_at;
    bool is_provisional = false;
  };
  Reader& hear_of(std::string_view tag);

  std::map<std::string, Reader, std::less<>> readers_;
  std::uint64_t turn_ = 0;
  std::uint64_t resets_ = 0;  // not in snapshots
};

}  // namespace warren::queue
