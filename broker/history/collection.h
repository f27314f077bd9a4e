// Collection: a node's copies of the archives of all nodes, within a budget of memory. It also
// works out which records another node lacks. A pure value with one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/history/archive.h"

namespace warren::history {

inline constexpr std::size_t max_memory_bytes = 24u << 20;
inline constexpr std::size_t max_archives = 256;

class Collection {
 public:
  using Archives = std::map<RunId, Archive>;

  explicit Collection(std::size_t budget_bytes = max_memory_bytes) : budget_bytes_(budget_bytes) {}

  const Archives& archives() const { return archives_; }
  const Archive* find(const RunId& run) const;  // null if there is none
  std::size_t memory_bytes() const;

  // Ignores a record that adds nothing, does not continue its archive, or belongs to a run that was
  // deleted.
  void add(Record record);
  // Thins and deletes what is old, and then as much more as the budget requires.
  void trim(Period now, const KeyFilter& keeps = nullptr);

  // Describes how far each archive goes, for missing() on another node.
  std::string summary() const;
  // Returns records for a node with that summary: all that it lacks, or the first that together
  // reach `enough_bytes`.
  std::vector<std::string> missing(std::string_view summary, std::size_t enough_bytes) const;

 private:
  bool is_deleted(const RunId& run) const;
  void remove(Archives::iterator archive);
  void fit(TrackKind kind, Period now, const KeyFilter& keeps);
  std::size_t memory_bytes(TrackKind kind) const;

  std::size_t budget_bytes_;
  Archives archives_;
  std::deque<RunId> deleted_;  // the latest few, so that other nodes do not send them back
};

}  // namespace warren::history
