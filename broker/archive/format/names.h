// The names of an archive's objects. docs/internals/archive-format.md. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "raft/types.h"

namespace warren::archive {

// Identifies a job or a record: the coordinator's term in the upper half, and a counter in the
// lower. Only one process uses a number, so no object is ever written with two contents.
using Number = std::uint64_t;
constexpr int counter_bits = 32;

// One history of a cluster. Each start of an archive and each forced recovery begins another.
struct Timeline {
  std::uint64_t started_ms = 0;
  std::uint64_t recoveries = 0;
  std::uint64_t cluster_id = 0;

  std::string name() const;  // later timelines have greater names
  static std::optional<Timeline> parse(std::string_view name);
  bool operator==(const Timeline&) const = default;
};
// Followed by a timeline's name. That object claims the URL for its cluster.
inline constexpr std::string_view claims_prefix = "timelines/";

struct RecordName {
  Number number = 0;
  std::uint64_t first_ms = 0;  // the time of its first moment; 0 if it has none
  std::uint64_t stamp = 0;     // the catalog's time when it was written

  std::string in(std::string_view timeline) const;  // later records have lesser names
  static std::optional<RecordName> parse(std::string_view timeline, std::string_view name);
};
std::string records_prefix(std::string_view timeline);

// The name of an object with entries or parts.
struct DataName {
  enum class Kind : std::uint8_t { log, base, state };
  static constexpr raft::GroupId shared{UINT32_MAX};  // a log object with runs of several groups

  Kind kind = Kind::log;
  raft::GroupId group;
  Number number = 0;  // of the job for the log, of the base, or of the state
  Number job = 0;     // only of a base
  std::uint32_t ordinal = 0;

  // Objects of the log, and those of one base or state, sort in the order in which they apply.
  std::string in(std::string_view timeline) const;
  // Begins the names of the log, or of this base or state.
  std::string prefix_in(std::string_view timeline) const;
  static std::optional<DataName> parse(std::string_view timeline, std::string_view name);
};

}  // namespace warren::archive
