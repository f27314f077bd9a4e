#include "storage/disk/space_plan.h"

#include <algorithm>

namespace warren::storage {

namespace {

// Bytes that an idle node may copy per byte reclaimed, if it has the credit.
constexpr std::uint64_t quiet_copies = 8;

constexpr std::uint64_t large_entry_bytes = 1u << 20;

struct Prefix {
  std::size_t files = 0;
  std::uint64_t copied = 0;
  std::uint64_t gained = 0;
};

}  // namespace

std::uint64_t SpaceUse::bytes() const {
  std::uint64_t sum = key_bytes;
  for (const BlobFile& file : files)
    sum += file.bytes;
  return sum;
}

std::uint64_t SpaceUse::live() const {
  std::uint64_t sum = 0;
  for (const BlobFile& file : files)
    sum += file.bytes - std::min(file.bytes, file.garbage);
  return sum;
}

std::uint64_t deleted_bytes(const SpaceUse& use) {
  const std::uint64_t live = use.live();
  if (use.deleted >= use.entries) return use.deleted == 0 ? 0 : live + use.key_bytes;
  return live / use.entries * use.deleted;
}

bool is_sweep_due(const SpacePlanConfig& config, const SpaceUse& use, bool patient) {
  const std::uint64_t gain = deleted_bytes(use);
  return gain >= config.min_gain_bytes && (patient || gain >= use.bytes() / 8);
}

bool may_sweep_pay(const SpacePlanConfig& config, const SpaceUse& use) {
  const std::uint64_t on_disk = use.bytes() + use.wal_bytes;
  return std::min(use.deleted * large_entry_bytes, on_disk) >= config.min_gain_bytes;
}

std::optional<std::size_t> files_to_copy(const SpacePlanConfig& config, const SpaceUse& use,
                                         bool quiet, std::uint64_t credit) {
  const std::uint64_t named = use.live();
  const std::uint64_t live = named - std::min(named, use.trimmable);
  const bool crowded = use.bytes() >= live / 4 * 7 + config.slack_bytes;
  const std::uint64_t room = std::min(std::max(config.copy_bytes, live / 8), use.free / 2);
  Prefix prefix;
  std::optional<std::size_t> best, fitting;
  std::uint64_t best_surplus = config.min_gain_bytes;
  for (const BlobFile& file : use.files) {
    // Assumes that trimmable bytes are spread evenly, although older files have more of them.
    const double share = named == 0 ? 0 : static_cast<double>(live) / static_cast<double>(named);
    const auto wanted = static_cast<std::uint64_t>(
        static_cast<double>(file.bytes - std::min(file.bytes, file.garbage)) * share);
    prefix = {prefix.files + 1, prefix.copied + wanted, prefix.gained + file.bytes - wanted};
    if (prefix.copied <= use.free / 2) fitting = prefix.files;
    // Exceed the copy limit only if no prefix within it is worth copying.
    if (best && prefix.copied > room) break;
    const bool for_less = quiet && prefix.copied <= credit;
    if (!crowded && !for_less) continue;
    const std::uint64_t price = for_less ? prefix.copied / quiet_copies : prefix.copied;
    if (prefix.gained < price + best_surplus) continue;
    best = prefix.files;
    best_surplus = prefix.gained - price;
  }
  // A copy that does not fit on the disk is done in steps, and the first step may reclaim nothing.
  return std::min(best, fitting);
}

// The bound on disk use needs recent surveys. But while nearly all bytes are live, clients must
// settle a third of them before a copy is due, which takes far longer than a survey.
int busy_survey_pause(const SpaceUse& use) {
  const std::uint64_t live = use.live() - std::min(use.live(), use.trimmable);
  return live >= use.bytes() / 8 * 7 ? 30 : 10;
}

// Cancelling loses the work done so far. Waiting until the live bytes have halved ensures that the
// next copy is at most half as large.
bool is_copy_outdated(std::uint64_t wanted_then, std::uint64_t wanted) {
  return wanted < wanted_then / 2;
}

}  // namespace warren::storage
