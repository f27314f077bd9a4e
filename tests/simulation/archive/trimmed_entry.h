// Imitates queue_group::EntryTrimmer for the archive's reads. A real trimmed entry must never be
// applied, and lacks the messages that a snapshot no longer names. This one has a suffix with that
// snapshot's index instead, so the checker knows at which positions it may be used.
#pragma once

#include <charconv>
#include <memory>
#include <string>
#include <string_view>

#include "raft/types.h"

namespace warren::simulation {

inline constexpr std::string_view trimmed_suffix = "|trimmed for ";

inline raft::Entry trimmed_for(raft::Index snapshot, raft::Entry entry) {
  entry.data = std::make_shared<const std::string>(
      std::string(entry.bytes()) + std::string(trimmed_suffix) + std::to_string(snapshot.value));
  return entry;
}

// Undoes trimmed_for(), and returns its snapshot. Returns 0 if the entry is whole.
inline raft::Index undo_trimming(raft::Entry& entry) {
  const std::string_view bytes = entry.bytes();
  const std::size_t suffix = bytes.rfind(trimmed_suffix);
  raft::Index snapshot;
  if (suffix == std::string_view::npos) return snapshot;
  const std::string_view digits = bytes.substr(suffix + trimmed_suffix.size());
  std::from_chars(digits.data(), digits.data() + digits.size(), snapshot.value);
  entry.data = std::make_shared<const std::string>(bytes.substr(0, suffix));
  return snapshot;
}

}  // namespace warren::simulation
