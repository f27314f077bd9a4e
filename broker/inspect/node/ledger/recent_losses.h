// RecentLosses: which queues of one lane have had losses lately, and when to log them. Owned by a
// LossWatch; pure: time is an argument.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/inspect/ledger/queue_loss.h"

namespace warren::inspect {

class RecentLosses {
 public:
  // Losses of further queues are only in their ledgers, until some of these have ended.
  static constexpr std::size_t max_entries = 1000;
  static constexpr Milliseconds loss_memory{60'000};
  // A dead letter that waits is tried again every second. A short wait is normal.
  static constexpr Milliseconds retry_memory{5000}, notable_wait{10'000};
  static constexpr Milliseconds lane_log_interval{10'000}, queue_log_interval{600'000};

  struct Loss {
    QueueId queue;
    LossKind kind = LossKind::dead_letters_lost;
    std::uint64_t messages = 0;  // since the losses began
    LetterCause cause = LetterCause::no_exchange;
  };

  // For waiting dead letters, call it at each failed attempt. Returns the total if it is to be
  // logged now.
  std::optional<Loss> note(const Loss& loss, BootTime now);
  std::vector<Loss> current(BootTime now) const;

 private:
  struct Entry {
    Loss total;
    BootTime began{}, latest{}, next_log{};

    bool has_ended(BootTime now) const;
    bool is_notable() const;
  };

  std::map<std::pair<QueueId, LossKind>, Entry> entries_;
  BootTime next_log_{}, next_sweep_{};
};

}  // namespace warren::inspect
