// What a publish has to do with prepared messages: it is one, or says what becomes of one. Pure
// value: any thread. docs/internals/decisions/0017-prepared-publishes.md.
#pragma once

#include <cstdint>

#include "broker/queue/state/duplicate_window.h"

namespace warren::queue {

enum class PrepareStep : std::uint8_t { none = 0, prepare = 1, commit = 2, roll_back = 3 };

struct Preparation {
  DuplicateKey id;               // of what its publisher calls it
  std::uint32_t timeout_ms = 0;  // undecided for so long, it is asked for
  PrepareStep step = PrepareStep::none;
  bool asks = false;  // there is a queue to ask
  // The next two need feature level 6.
  bool is_kept = false;      // a prepared message is never given up, and a rollback is remembered
  bool may_be_data = false;  // a decision with a body: a queue that does not know the id stores it

  explicit operator bool() const { return step != PrepareStep::none; }
  bool decides() const { return step > PrepareStep::prepare; }
  // True unless a queue may treat the publish as an ordinary message.
  bool is_certain() const { return step != PrepareStep::none && !may_be_data; }
  bool only_decides() const { return decides() && !may_be_data; }
  // Such a publish is refused unless a queue knows its id.
  bool only_commits() const { return step == PrepareStep::commit && !may_be_data; }
  bool operator==(const Preparation&) const = default;
};

// A question is of use until the next one comes.
inline constexpr std::uint64_t question_interval_ms = 30'000;
inline constexpr std::uint8_t most_questions = 15;  // unless the message is kept
inline constexpr std::uint8_t endless_questions = 255;

}  // namespace warren::queue
