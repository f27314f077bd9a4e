#include "broker/service/access/grant_cache.h"

#include <algorithm>

namespace warren::service {

namespace {

constexpr std::size_t grant_overhead_bytes = 128;  // of its node, its bucket and the allocator
constexpr BootTime longest_grant_retry_pause = std::chrono::seconds(5);

std::size_t bytes_of_grant(const std::string& key) {
  return grant_overhead_bytes + key.size();
}

std::size_t shared_part(std::size_t bytes) {
  return bytes - std::min(bytes, GrantCache::own_bytes);
}

}  // namespace

GrantCache::State GrantCache::find(const std::string& key, BootTime now) const {
  const auto found = grants_.find(key);
  if (found == grants_.end()) return State::absent;
  const Grant& grant = found->second;
  const bool is_kept = grant.is_requested || now < unavailable_until_;
  if (now >= (is_kept ? grant.kept_until : grant.valid_until)) return State::absent;
  return now < grant.due_at || grant.is_requested ? State::valid : State::due;
}

void GrantCache::on_requested(const std::string& key) {
  if (const auto found = grants_.find(key); found != grants_.end())
    found->second.is_requested = true;
}

void GrantCache::on_allowed(const std::string& key, BootTime requested_at) {
  unavailable_until_ = {};
  if (!grants_.contains(key)) {
    // With a limit, so that one long key cannot empty the cache.
    for (int left = 8; left > 0 && !grants_.empty() && !has_room(bytes_of_grant(key)); --left)
      drop_one();
    if (!has_room(bytes_of_grant(key))) return;
    set_bytes(bytes_ + bytes_of_grant(key));
  }
  const BootTime due_at = requested_at + limits_.lifetime / 2;
  const BootTime valid_until = requested_at + limits_.lifetime;
  grants_[key] = {due_at, valid_until,
                  std::max<BootTime>(valid_until, due_at + limits_.outage_grace)};
}

void GrantCache::on_refused(const std::string& key) {
  unavailable_until_ = {};
  erase(key);
}

// The failure counts for two pauses, so that a busy client repeats the request before that ends.
void GrantCache::on_unavailable(const std::string& key, BootTime now) {
  const BootTime pause = std::min<BootTime>(longest_grant_retry_pause, limits_.lifetime / 2);
  unavailable_until_ = now + 2 * pause;
  const auto found = grants_.find(key);
  if (found == grants_.end()) return;
  Grant& grant = found->second;
  grant.is_requested = false;
  grant.due_at = std::max(grant.due_at, now + pause);
  grant.valid_until = std::clamp(unavailable_until_, grant.valid_until, grant.kept_until);
}

void GrantCache::expire(BootTime now) {
  if (now < next_expiry_) return;
  next_expiry_ = now + limits_.lifetime;
  std::size_t freed = 0;
  std::erase_if(grants_, [&](const auto& entry) {
    if (now < entry.second.kept_until) return false;
    freed += bytes_of_grant(entry.first);
    return true;
  });
  set_bytes(bytes_ - freed);
  if (grants_.size() < grants_.bucket_count() / 4 && freed > 0) grants_.rehash(0);
}

void GrantCache::clear() {
  grants_.clear();
  set_bytes(0);
}

bool GrantCache::has_room(std::size_t more) const {
  const std::size_t wanted = shared_part(bytes_ + more);
  const std::size_t of_others = shared_usage_->load() - shared_part(bytes_);
  return wanted == 0 ||
         (wanted <= limits_.shared_bytes / 4 && of_others + wanted <= limits_.shared_bytes);
}

void GrantCache::drop_one() {
  do {
    next_bucket_ = (next_bucket_ + 1) % grants_.bucket_count();
  } while (grants_.bucket_size(next_bucket_) == 0);
  erase(grants_.begin(next_bucket_)->first);
}

void GrantCache::erase(const std::string& key) {
  const auto found = grants_.find(key);
  if (found == grants_.end()) return;
  set_bytes(bytes_ - bytes_of_grant(key));
  grants_.erase(found);
}

void GrantCache::set_bytes(std::size_t bytes) {
  const std::size_t before = shared_part(std::exchange(bytes_, bytes)), after = shared_part(bytes);
  if (after > before) *shared_usage_ += after - before;
  if (after < before) *shared_usage_ -= before - after;
}

}  // namespace warren::service
