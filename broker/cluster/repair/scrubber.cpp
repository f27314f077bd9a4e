#include "broker/cluster/repair/scrubber.h"

#include <algorithm>
#include <utility>

namespace warren::cluster {

namespace {

// At most 8 MiB per second, and a tenth of that on average. The entry that follows a piece is read
// twice, so a piece holds several large entries.
constexpr std::size_t piece_bytes = 2u << 20;
constexpr Milliseconds piece_pause{250};
constexpr int pause_per_pass_time = 9;
constexpr std::chrono::seconds least_pause{60};
constexpr std::chrono::seconds first_pause{5};

Milliseconds pause_after_reading(std::uint64_t bytes) {
  return Milliseconds(static_cast<std::uint64_t>(piece_pause.count()) * bytes / piece_bytes + 1);
}

}  // namespace

void Scrubber::start() {
  timer_.start(first_pause, [this] { begin_pass(); });
}

void Scrubber::hurry() {
  if (std::exchange(may_hurry_, false)) start();
}

void Scrubber::begin_pass() {
  may_hurry_ = false;
  pass_began_ = reactor_.now();
  verify_table();
}

// A table is read in one go, so the pause after it is proportional to its size.
void Scrubber::verify_table() {
  pool_.submit([this](storage::Database& database) {
    reactor_.post([this, bytes = tables_.verify_next(database)] {
      if (!bytes) return read_piece();
      timer_.start(pause_after_reading(*bytes + piece_bytes / 4), [this] { verify_table(); });
    });
  });
}

void Scrubber::read_piece() {
  pool_.submit([this](storage::Database& database) {
    const bool complete = scrub_.read_piece(database, piece_bytes);
    // A piece ends with a whole entry, which can be larger than the piece.
    reactor_.post([this, complete, bytes = std::max(scrub_.read_bytes(), piece_bytes)] {
      if (!complete) return timer_.start(pause_after_reading(bytes), [this] { read_piece(); });
      may_hurry_ = true;
      const BootTime pause = (reactor_.now() - pass_began_) * pause_per_pass_time;
      timer_.start(std::max<BootTime>(pause, least_pause), [this] { begin_pass(); });
    });
  });
}

}  // namespace warren::cluster
