#include "broker/queue_group/session/publisher_mix.h"

#include <variant>

#include "broker/queue_group/log_runs.h"

namespace warren::queue_group {

namespace {

// A channel floods if it publishes this many bytes, or this many messages, in one turn.
constexpr std::uint64_t flood_turn_bytes = 32u << 10, flood_turn_messages = 64;
constexpr std::uint64_t min_flood_to_light_ratio = 8;
// The minimum time for which a flood, or a light channel beside it, is remembered.
constexpr Milliseconds mix_memory{1000};

struct PublishedInTurn {
  std::uint64_t channel = 0, bytes = 0, messages = 0;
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

void PublisherMix::on_submit(std::span<const queue::ClientCommand> commands, BootTime now) {
  if (now >= next_cleanup_) forget_old_turns(now);
  const PublishedInTurn turn = count_publishes(commands);
  if (turn.messages == 0) return;
  if (turn.bytes >= flood_turn_bytes || turn.messages >= flood_turn_messages)
    floods_[turn.channel] = now + mix_memory;
  if (floods_.contains(turn.channel)) {
    flood_bytes_ += turn.bytes;
  } else if (!floods_.empty()) {
    light_bytes_ += turn.bytes;
    light_until_ = now + mix_memory;
  }
}

void PublisherMix::forget_old_turns(BootTime now) {
  std::erase_if(floods_, [now](const auto& flood) { return flood.second <= now; });
  flood_bytes_ = floods_.empty() ? 0 : flood_bytes_ / 2;
  light_bytes_ = floods_.empty() ? 0 : light_bytes_ / 2;
  next_cleanup_ = now + mix_memory;
}

bool PublisherMix::has_light_beside_flood(BootTime now) const {
  return now < light_until_ && flood_bytes_ > min_flood_to_light_ratio * light_bytes_;
}

}  // namespace warren::queue_group
