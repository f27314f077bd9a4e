#include "broker/queue_group/session/publisher_mix.h"

#include <variant>

#include "broker/queue_group/light_publishers.h"
#include "broker/queue_group/log_runs.h"

namespace warren::queue_group {

namespace {

constexpr std::uint64_t min_flood_to_light_ratio = 8;

struct PublishedInTurn {
  std::uint64_t channel = 0, bytes = 0;
  std::uint32_t messages = 0;
};

// Dead letters and replacements are left out, because no client waits for their confirms.
PublishedInTurn count_publishes(std::span<const queue::ClientCommand> commands) {
  PublishedInTurn turn;
  for (const queue::ClientCommand& command : commands) {
    const auto* publish = std::get_if<queue::Publish>(&command);
    if (publish == nullptr || publish->content.dead_letter || is_replacement(command)) continue;
    if (turn.messages++ == 0) turn.channel = publish->origin.channel;
    turn.bytes += publish->content.size() + publish->upload_octets;
  }
  return turn;
}

}  // namespace

bool PublisherMix::on_submit(std::span<const queue::ClientCommand> commands, BootTime now) {
  if (now >= next_cleanup_) forget_old_turns(now);
  const PublishedInTurn turn = count_publishes(commands);
  if (turn.messages == 0) return false;
  if (is_flood(turn.bytes, turn.messages)) floods_[turn.channel] = now + publisher_memory;
  if (floods_.contains(turn.channel)) {
    flood_bytes_ += turn.bytes;
    return false;
  }
  if (!floods_.empty()) {
    light_bytes_ += turn.bytes;
    light_until_ = now + publisher_memory;
  }
  return true;
}

void PublisherMix::forget_old_turns(BootTime now) {
  std::erase_if(floods_, [now](const auto& flood) { return flood.second <= now; });
  flood_bytes_ = floods_.empty() ? 0 : flood_bytes_ / 2;
  light_bytes_ = floods_.empty() ? 0 : light_bytes_ / 2;
  next_cleanup_ = now + publisher_memory;
}

bool PublisherMix::has_light_beside_flood(BootTime now) const {
  return now < light_until_ && flood_bytes_ > min_flood_to_light_ratio * light_bytes_;
}

}  // namespace warren::queue_group
