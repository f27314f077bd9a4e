// CompactionChecker: the model of a compacted topic. It has every record that was ever appended,
// and decides whether a record that a reader does not get may be missing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/queue/state/queue_record.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

struct KeyedValue {
  std::string key;
  std::optional<std::string> value;  // nothing: a tombstone
  bool operator==(const KeyedValue&) const = default;
};

// The keys drift with the number, so most of them are not written again after a while.
std::vector<KeyedValue> keyed_batch(std::uint64_t number);

class CompactionChecker {
 public:
  static constexpr std::uint64_t min_lag_ms = 150, tombstone_age_ms = 900;

  explicit CompactionChecker(World& world) : world_(world) {}

  // A replica has applied entries. The timestamp of each row is the number of its batch.
  void on_applied(const queue::QueueRecord& stream, Stamp now);
  // A reader that expected the offset `from` has got this record.
  void on_read(Ordinal from, Ordinal offset, const KeyedValue& record);
  // A reader from the start has found the end of the stream at `position`. The stream had at least
  // the offsets below `known_end` when it asked.
  void on_end(Ordinal position, Ordinal known_end);

  Ordinal end() const { return Ordinal(records_.size()); }
  // True if the cleaner has nothing left to do in that replica.
  bool is_clean(const queue::QueueRecord& stream) const;
  // Checks the offsets that a clean stream has.
  void on_clean(const std::set<Ordinal>& offsets);

 private:
  struct Appended {
    KeyedValue record;
    Stamp arrived;
  };

  void check_missing(Ordinal offset);

  World& world_;
  std::vector<Appended> records_;  // by offset
  std::map<std::string, Ordinal> newest_;
  Ordinal last_row_;
  Stamp now_;  // of the newest entry that any replica has applied
};

}  // namespace warren::simulation
