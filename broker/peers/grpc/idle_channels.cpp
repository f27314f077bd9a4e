#include "broker/peers/grpc/idle_channels.h"

#include <algorithm>
#include <utility>

namespace warren::peers {

void IdleChannels::put(const Route& route, std::shared_ptr<grpc::Channel> channel, Time now) {
  const std::lock_guard lock(mutex_);
  idle_.push_back({route, std::move(channel), now});
}

std::shared_ptr<grpc::Channel> IdleChannels::take(const Route& route) {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(idle_, route, &Idle::route);
  if (found == idle_.end()) return nullptr;
  std::shared_ptr<grpc::Channel> channel = std::move(found->channel);
  idle_.erase(found);
  return channel;
}

void IdleChannels::close_expired(Time now) {
  const std::lock_guard lock(mutex_);
  std::erase_if(idle_, [now](const Idle& one) { return now - one.since >= lifetime; });
}

}  // namespace warren::peers
