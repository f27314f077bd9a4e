#include "broker/cluster/repair/scrubber.h"

#include <chrono>
#include <cstddef>
#include <utility>

#include "broker/cluster/repair/scrub_pace.h"

namespace warren::cluster {

namespace {

// The entry that follows a piece is read twice, so a piece holds several large entries.
constexpr std::size_t piece_bytes = 2u << 20;
constexpr std::chrono::seconds first_pause{5};
constexpr std::chrono::seconds scrub_save_interval{5};

}  // namespace

void Scrubber::start() {
  timer_.start(first_pause, [this] { begin_pass(); });
}

void Scrubber::hurry() {
  if (std::exchange(may_hurry_, false)) start();
}

void Scrubber::begin_pass() {
  may_hurry_ = false;
  pass_began_ = saved_at_ = reactor_.now();
  read_piece();
}

void Scrubber::read_piece() {
  const BootTime began = reactor_.now();
  const bool saves = began - saved_at_ >= scrub_save_interval;
  if (saves) saved_at_ = began;
  pool_.submit_background([this, began, saves](storage::Database& database) {
    if (saves) scrub_.save(database);
    reactor_.post([this, began, piece = scrub_.read_piece(database, piece_bytes)] {
      on_piece(piece, std::chrono::duration_cast<Milliseconds>(reactor_.now() - began));
    });
  });
}

void Scrubber::on_piece(const storage::StoreScrub::Piece& piece, Milliseconds took) {
  if (!piece.ends_pass)
    return timer_.start(scrub_pause(piece.stored_bytes, piece.bytes, took),
                        [this] { read_piece(); });
  // What precedes the saved position may have been damaged while the node was down.
  if (piece.was_resumed) return begin_pass();
  may_hurry_ = true;
  timer_.start(scrub_rest(std::chrono::duration_cast<Milliseconds>(reactor_.now() - pass_began_)),
               [this] { begin_pass(); });
}

}  // namespace warren::cluster
