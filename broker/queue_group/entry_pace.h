// EntryPace: decides whether a small entry waits for more batches. An entry costs a sync and a
// round of messages on every member, as much as fifty messages in it do. So entries keep a
// distance, while programs go on sending during the wait. Programs that wait for each answer send
// nothing meanwhile: after a few such waits the entries go at once for a while. Owned by
// EntryBuilder; pure.
#pragma once

#include <algorithm>
#include <optional>

#include "broker/base/clock.h"

namespace warren::queue_group {

class EntryPace {
 public:
  explicit EntryPace(BootTime distance) : distance_(distance) {}

  // Into the next entry. `awaited`: the batch has more than settles.
  void on_batch(bool awaited, BootTime now) {
    Senders& senders = awaited ? publishers_ : settlers_;
    if (!senders.first) senders.first = now;
    senders.last = now;
  }
  void on_applied(BootTime now) { applied_ = now; }

  // When the next entry may go. The first after a pause does not wait.
  BootTime due() const {
    const Senders& senders = publishers_.first ? publishers_ : settlers_;
    return senders.first && *senders.first >= senders.hasty_until ? built_ + distance_
                                                                  : BootTime(0);
  }

  void on_built(BootTime now) {
    Senders& senders = publishers_.first ? publishers_ : settlers_;
    if (senders.first && *senders.first < due() && now >= due()) judge(senders, now);
    publishers_.first = settlers_.first = std::nullopt;
    built_ = now;
  }

 private:
  struct Senders {
    std::optional<BootTime> first;  // of their batches in the next entry
    BootTime last{};
    int doubt = 0;
    BootTime hasty_until{};
  };
  static constexpr int most_doubt = 6;
  // In distances. The waits that find it out again then take a fiftieth of the time.
  static constexpr int hasty_for = 250;

  // Batches that follow an answer closely were waiting for it.
  void judge(Senders& senders, BootTime now) const {
    const bool went_on = senders.last - std::max(*senders.first, applied_) >= distance_ / 5;
    senders.doubt = went_on ? std::max(senders.doubt - 2, 0) : senders.doubt + 1;
    if (senders.doubt < most_doubt) return;
    senders.doubt = 0;
    senders.hasty_until = now + hasty_for * distance_;
  }

  const BootTime distance_;
  Senders publishers_, settlers_;
  BootTime built_{}, applied_{};
};

}  // namespace warren::queue_group
