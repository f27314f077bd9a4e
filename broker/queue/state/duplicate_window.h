// What a queue has taken lately, by the keys that publishers gave: bounded by number and by time,
// so that one who publishes again is told that it is taken, and it is there once. Owned by a
// Machine's queue; pure, deterministic.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "broker/base/codec.h"
#include "broker/base/fifo.h"
#include "broker/base/ids.h"

namespace warren::queue {

struct TimeShift;  // backup/time_shift.h

// 128 bits of a hash that nobody finds two values for. Zero: none.
struct DuplicateKey {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  explicit operator bool() const { return (high | low) != 0; }
  auto operator<=>(const DuplicateKey&) const = default;
};

class DuplicateWindow {
 public:
  struct Bounds {
    std::uint64_t keys = 0;                // 0: the queue has no window
    std::optional<std::uint64_t> time_ms;  // how long a key is known
    bool keys_end_with_messages = false;   // feature level 6: MessageKeys replaces the window
    bool operator==(const Bounds&) const = default;
  };

  // Forgets what is too old by now.
  bool knows(const DuplicateKey& key, Stamp now, const Bounds& bounds);
  // And still will after so many more keys, for ten seconds. Forgets nothing.
  bool surely_knows(const DuplicateKey& key, Stamp now, const Bounds& bounds,
                    std::uint64_t more) const;
  // REQUIRES: it is not known, bounds.keys > 0.
  void add(const DuplicateKey& key, Stamp now, const Bounds& bounds);
  void forget(const DuplicateKey& key);
  std::uint64_t size() const { return order_.size(); }

  std::size_t memory_octets() const;
  void encode(ByteWriter& out) const;
  // REQUIRES: empty. False: malformed.
  bool decode(ByteReader& in);

  // Like encode(), for about `limit` keys from that time on. Writes nothing if there are none.
  // Returns the time of the next key, if there is one.
  std::optional<Stamp> encode_slice(Stamp from, std::size_t limit, ByteWriter& out) const;
  // Adds the keys of a backup that have not expired, as far as there is room.
  void merge(const DuplicateWindow& saved, const TimeShift& shift, const Bounds& bounds);

 private:
  struct Taken {
    Stamp at;
    DuplicateKey key;
  };
  struct Hash {
    using is_avalanching = void;
    std::size_t operator()(const DuplicateKey& key) const noexcept { return key.low; }
  };
  void forget_first();
  void encode_range(std::size_t first, std::size_t end, ByteWriter& out) const;

  Fifo<Taken> order_;                                          // the oldest first
  boost::unordered_flat_map<DuplicateKey, Stamp, Hash> keys_;  // since when
};

}  // namespace warren::queue
