#include "broker/inspect/node/ledger/recent_losses.h"

namespace warren::inspect {

bool RecentLosses::Entry::has_ended(BootTime now) const {
  return now >=
         latest + (total.kind == LossKind::dead_letters_waiting ? retry_memory : loss_memory);
}

bool RecentLosses::Entry::is_notable() const {
  return total.kind != LossKind::dead_letters_waiting || latest >= began + notable_wait;
}

std::optional<RecentLosses::Loss> RecentLosses::note(const Loss& loss, BootTime now) {
  if (now >= next_sweep_) {
    std::erase_if(entries_, [now](const auto& entry) { return entry.second.has_ended(now); });
    next_sweep_ = now + retry_memory;
  }
  const std::pair key(loss.queue, loss.kind);
  if (entries_.size() >= max_entries && !entries_.contains(key)) return std::nullopt;
  const auto [at, is_new] = entries_.try_emplace(key);
  Entry& entry = at->second;
  if (is_new || entry.has_ended(now)) entry = {.total = {loss.queue, loss.kind}, .began = now};
  entry.total.messages += loss.messages;
  entry.total.cause = loss.cause;
  entry.latest = now;
  if (!entry.is_notable() || now < entry.next_log || now < next_log_) return std::nullopt;
  entry.next_log = now + queue_log_interval;
  next_log_ = now + lane_log_interval;
  return entry.total;
}

std::vector<RecentLosses::Loss> RecentLosses::current(BootTime now) const {
  std::vector<Loss> losses;
  for (const auto& [key, entry] : entries_)
    if (entry.is_notable() && !entry.has_ended(now)) losses.push_back(entry.total);
  return losses;
}

}  // namespace warren::inspect
