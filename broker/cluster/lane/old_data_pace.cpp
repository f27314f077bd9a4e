#include "broker/cluster/lane/old_data_pace.h"

#include <utility>

namespace warren::cluster {

namespace {
constexpr Milliseconds pause{1};
}  // namespace

OldDataPace::OldDataPace(runtime::Scheduler& reactor, std::shared_ptr<AwaitingLanes> awaiting)
    : awaiting_(std::move(awaiting)), pause_(reactor) {}

OldDataPace::~OldDataPace() {
  stop();
}

void OldDataPace::stop() {
  pause_.cancel();
  if (std::exchange(awaited_, false)) --*awaiting_;
}

std::size_t OldDataPace::begin_turn(bool awaited) {
  if (std::exchange(awaited_, awaited) != awaited) *awaiting_ += awaited ? 1 : -1;
  return pause_.is_active() ? 0 : left_;
}

void OldDataPace::end_turn(std::size_t left, runtime::Task wake) {
  left_ = left > 0 ? left : turn_bytes;
  if (left == 0 && *awaiting_ > 0) pause_.start(pause, std::move(wake));
}

}  // namespace warren::cluster
