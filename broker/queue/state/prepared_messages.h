// One queue's messages that are prepared: kept aside until their publisher commits them or rolls
// them back, by what it calls them; and what it committed lately, so that who commits again is told
// that it is done. Owned by a Machine's queue; pure, deterministic.
// docs/internals/decisions/0017-prepared-publishes.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/queue/state/dead_letters.h"
#include "broker/queue/state/duplicate_window.h"

namespace warren::queue {

struct PreparedMessage {
  MessageId id;
  std::uint32_t size = 0;        // octets of the body
  std::uint32_t properties = 0;  // octets
  std::optional<std::uint8_t> priority;
  // As of a publish that comes with the commit.
  std::optional<std::uint64_t> ttl_ms;
  std::uint64_t delay_ms = 0;
  DuplicateKey duplicate;
  Stamp due;                   // it is asked for then, or given up; none: neither
  std::uint8_t questions = 0;  // that are left, or endless_questions
  DeadLetterNumber question;   // the last one
  bool operator==(const PreparedMessage&) const = default;
};

class PreparedMessages {
 public:
  static constexpr std::uint64_t most = 100'000;  // some 250 octets each
  // How much of what was committed is known.
  static constexpr DuplicateWindow::Bounds committed_bounds{100'000, 3'600'000};

  std::uint64_t size() const { return messages_.size(); }
  std::uint64_t octets() const { return octets_; }  // of bodies
  std::uint64_t property_bytes() const { return property_bytes_; }
  // Neither has anything nor remembers anything.
  bool empty() const { return messages_.empty() && committed_.size() == 0; }
  bool waits(const DuplicateKey& id) const { return messages_.contains(id); }
  std::optional<Stamp> next_due() const {
    return due_.empty() ? std::nullopt : std::optional(due_.begin()->first);
  }

  // What was committed by that id before is another one. REQUIRES: none waits by that id.
  void add(const DuplicateKey& id, const PreparedMessage& message);
  // Nothing: none waits by that id.
  std::optional<PreparedMessage> take(const DuplicateKey& id);
  // The first that is due by now; null: none.
  const PreparedMessage* first_due(Stamp now) const;
  // That one, as it was: with questions left it stays, to be asked for again after the interval;
  // without any it is gone. `question`: what asks for it now.
  std::optional<PreparedMessage> take_due(Stamp now, DeadLetterNumber question = {});
  // It waits for another interval: its last question has not gone out yet. REQUIRES: first_due().
  void postpone(Stamp now);
  // All that wait.
  void clear();

  // REQUIRES: it was taken.
  void note_committed(const DuplicateKey& id, Stamp now);
  // Lately.
  bool was_committed(const DuplicateKey& id, Stamp now) {
    return committed_.knows(id, now, committed_bounds);
  }
  // Rollbacks are stored among the commits, under the complement of their id.
  void note_rolled_back(const DuplicateKey& id, Stamp now);
  // True if the message waits, or was decided lately.
  bool knows(const DuplicateKey& id, Stamp now);
  const DuplicateWindow& committed() const { return committed_; }
  // Adds the ids of a backup, except those of messages that are prepared.
  void merge_committed(DuplicateWindow saved, const TimeShift& shift);

  // visit(const PreparedMessage&) for each, in order of ids. Must not change anything.
  template <typename Visit>
  void for_each(Visit&& visit) const {
    for (const auto& [id, message] : messages_)
      visit(message);
  }
  const std::map<DuplicateKey, PreparedMessage>& by_id() const { return messages_; }

  std::size_t memory_octets() const;
  void encode(ByteWriter& out) const;
  // REQUIRES: empty. False: malformed.
  bool decode(ByteReader& in);

 private:
  std::map<DuplicateKey, PreparedMessage> messages_;
  std::set<std::pair<Stamp, DuplicateKey>> due_;
  std::uint64_t octets_ = 0;
  std::uint64_t property_bytes_ = 0;
  DuplicateWindow committed_;
};

}  // namespace warren::queue
