#include "broker/queue_group/session/publisher_mix.h"

#include <optional>
#include <variant>

namespace warren::queue_group {

namespace {

struct Turn {
  std::uint64_t channel = 0;
  bool floods = false;
};

// Returns nothing if no client waits for any of the commands' messages.
std::optional<Turn> classify(std::span<const queue::ClientCommand> commands) {
  std::optional<Turn> turn;
  std::size_t bytes = 0, messages = 0;
  for (const queue::ClientCommand& command : commands) {
    const auto* publish = std::get_if<queue::Publish>(&command);
    if (publish == nullptr || publish->content.dead_letter) continue;
    if (!turn) turn = Turn{publish->origin.channel};
    bytes += publish->content.size() + publish->upload_octets;
    turn->floods = bytes >= PublisherMix::flood_bytes || ++messages >= PublisherMix::flood_messages;
    if (turn->floods) break;
  }
  return turn;
}

}  // namespace

void PublisherMix::on_submit(std::span<const queue::ClientCommand> commands, BootTime now) {
  if (now >= next_cleanup_) {
    std::erase_if(floods_, [now](const auto& flood) { return flood.second <= now; });
    next_cleanup_ = now + memory;
  }
  const std::optional<Turn> turn = classify(commands);
  if (!turn) return;
  if (turn->floods)
    floods_[turn->channel] = now + memory;
  else if (!floods_.empty() && !floods_.contains(turn->channel))
    mixed_until_ = now + memory;
}

}  // namespace warren::queue_group
