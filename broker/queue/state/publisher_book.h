// PublisherBook: how far each publisher that numbers its messages has come in one queue, so that
// what it sends again is taken once. Bounded by number and by time, the one that was heard of last
// is known longest. Part of the replicated state, owned by a Machine's queue; pure, deterministic.
#pragma once

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/codec.h"
#include "broker/base/ids.h"

namespace warren::queue {

struct TimeShift;  // backup/time_shift.h

// Of `x-publisher-id` and `x-publisher-sequence`. False: the message has none. The name is a view
// into whatever the message is in.
struct PublisherSequence {
  std::string_view publisher;
  std::uint64_t sequence = 0;  // below 2^63
  explicit operator bool() const { return !publisher.empty(); }
  bool is_valid() const {
    return !publisher.empty() && publisher.size() <= 255 && sequence >> 63 == 0;
  }
  bool operator==(const PublisherSequence&) const = default;
};

class PublisherBook {
 public:
  // All three are part of what a log means: replicas that differ in them would differ in what they
  // take.
  static constexpr std::size_t most_publishers = 10'000;
  static constexpr std::uint64_t known_ms = 7 * 86'400'000ull;
  static constexpr std::size_t most_runs = 128;  // of refused numbers, of one publisher

  // The queue has that message, or had it: its number is not above the highest one, and was not
  // refused. Forgets who is too old by now. REQUIRES, as the others: stamps never fall.
  bool has_had(const PublisherSequence& given, Stamp now);
  // Likewise, without forgetting.
  bool knows(const PublisherSequence& given, Stamp now) const;
  void take(const PublisherSequence& given, Stamp now);
  // It may come again, whatever is taken meanwhile. What the queue has had stays so.
  void refuse(const PublisherSequence& given, Stamp now);

  std::size_t size() const { return index_.size(); }
  // visit(std::string_view publisher, std::uint64_t through) for each that may go on above some
  // number: the highest that was taken, or the one before the first that was refused. The one that
  // was heard of last comes last.
  template <typename Visit>
  void for_each(Visit&& visit) const {
    for (const Publisher& publisher : publishers_)
      if (const std::uint64_t next = publisher.wanted(); next > 0)
        visit(std::string_view(publisher.name), next - 1);
  }

  std::size_t memory_octets() const;
  void encode(ByteWriter& out) const;
  // REQUIRES: empty. False: malformed.
  bool decode(ByteReader& in);

  // Like encode(), for about `limit` publishers from that time on. Writes nothing if there are
  // none. Returns the time of the next publisher, if there is one.
  std::optional<Stamp> encode_slice(Stamp from, std::size_t limit, ByteWriter& out) const;
  // Adds the publishers of a backup that are unknown and have not expired, as far as there is room.
  void merge(const PublisherBook& saved, const TimeShift& shift);

 private:
  struct Run {
    std::uint64_t first, last;
  };
  // Ascending, with something between each two. The lowest two become one where there would be too
  // many: what was taken between them might be taken twice, but nothing is lost.
  class Refused {
   public:
    bool contains(std::uint64_t number) const;
    void add(std::uint64_t number);
    void erase(std::uint64_t number);
    const std::vector<Run>& runs() const { return runs_; }
    bool decode(ByteReader& in);

   private:
    void bound();
    std::vector<Run> runs_;
  };
  struct Publisher {
    std::string name;
    Stamp heard;
    std::uint64_t next = 0;  // above the highest that was taken
    Refused refused;
    std::uint64_t wanted() const {
      return refused.runs().empty() ? next : std::min(next, refused.runs().front().first);
    }
    bool has_had(std::uint64_t number) const { return number < next && !refused.contains(number); }
  };

  using Position = std::list<Publisher>::const_iterator;
  static void encode_range(Position first, Position end, ByteWriter& out);
  void forget(Stamp now);
  void forget_first();
  Publisher& hear(std::string_view name, Stamp now);

  std::list<Publisher> publishers_;  // by when they were heard of; they stay where they are
  boost::unordered_flat_map<std::string_view, std::list<Publisher>::iterator> index_;
};

}  // namespace warren::queue
