#include "storage/space_plan.h"

#include <algorithm>

namespace warren::storage {

namespace {

// What a quiet node copies for an octet of gain, if it has the credit.
constexpr std::uint64_t quiet_copies = 8;

constexpr std::uint64_t large_entry_octets = 1u << 20;

struct Prefix {
  std::size_t files = 0;
  std::uint64_t copied = 0;
  std::uint64_t gained = 0;
};

}  // namespace

std::uint64_t SpaceUse::octets() const {
  std::uint64_t sum = key_octets;
  for (const BlobFile& file : files)
    sum += file.octets;
  return sum;
}

std::uint64_t SpaceUse::live() const {
  std::uint64_t sum = 0;
  for (const BlobFile& file : files)
    sum += file.octets - std::min(file.octets, file.garbage);
  return sum;
}

std::uint64_t deleted_octets(const SpaceUse& use) {
  const std::uint64_t live = use.live();
  if (use.deleted >= use.entries) return use.deleted == 0 ? 0 : live + use.key_octets;
  return live / use.entries * use.deleted;
}

bool is_sweep_due(const SpacePlanConfig& config, const SpaceUse& use, bool patient) {
  const std::uint64_t gain = deleted_octets(use);
  return gain >= config.least_octets && (patient || gain >= use.octets() / 8);
}

bool may_sweep_pay(const SpacePlanConfig& config, const SpaceUse& use) {
  const std::uint64_t on_disk = use.octets() + use.wal_octets;
  return std::min(use.deleted * large_entry_octets, on_disk) >= config.least_octets;
}

std::optional<std::size_t> files_to_copy(const SpacePlanConfig& config, const SpaceUse& use,
                                         bool quiet, std::uint64_t credit) {
  const std::uint64_t named = use.live();
  const std::uint64_t live = named - std::min(named, use.trimmable);
  const bool crowded = use.octets() >= live / 4 * 7 + config.slack_octets;
  const std::uint64_t room = std::min(std::max(config.copy_octets, live / 8), use.free / 2);
  Prefix prefix;
  std::optional<std::size_t> best, fitting;
  std::uint64_t best_surplus = config.least_octets;
  for (const BlobFile& file : use.files) {
    // As if what can be trimmed were spread evenly; older files have more of it.
    const double share = named == 0 ? 0 : static_cast<double>(live) / static_cast<double>(named);
    const auto wanted = static_cast<std::uint64_t>(
        static_cast<double>(file.octets - std::min(file.octets, file.garbage)) * share);
    prefix = {prefix.files + 1, prefix.copied + wanted, prefix.gained + file.octets - wanted};
    if (prefix.copied <= use.free / 2) fitting = prefix.files;
    // Beyond the room only where nothing within it pays.
    if (best && prefix.copied > room) break;
    const bool for_less = quiet && prefix.copied <= credit;
    if (!crowded && !for_less) continue;
    const std::uint64_t price = for_less ? prefix.copied / quiet_copies : prefix.copied;
    if (prefix.gained < price + best_surplus) continue;
    best = prefix.files;
    best_surplus = prefix.gained - price;
  }
  // A copy that the disk has no room for goes in steps, of which the first may gain nothing.
  return std::min(best, fitting);
}

// What it has copied so far is lost: by halves, since the next one then is at most half as large.
bool is_copy_outdated(std::uint64_t wanted_then, std::uint64_t wanted) {
  return wanted < wanted_then / 2;
}

}  // namespace warren::storage
