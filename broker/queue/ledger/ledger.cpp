// A ledger is stored as varints: the vhost's key, the opening balance, received and acknowledged,
// and then the other removals and the incidents. Each of these two has a bit for every count above
// 0, followed by those counts.
#include "broker/queue/ledger/ledger.h"

#include <numeric>
#include <span>

namespace warren::queue {

namespace {

constexpr std::array<std::string_view, removal_count> removal_names{
    "acknowledged", "rejected",  "expired",    "max_length",     "delivery_limit",
    "rejected",     "expired",   "max_length", "delivery_limit", "purged",
    "deleted",      "moved",     "retention",  "compaction",     "rolled_back",
    "undecided",    "duplicate", "damaged",    "queue_deleted"};

void encode_sparse(ByteWriter& out, std::span<const std::uint64_t> counts) {
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < counts.size(); ++i)
    if (counts[i] > 0) bits |= std::uint64_t{1} << i;
  out.varint(bits);
  for (const std::uint64_t count : counts)
    if (count > 0) out.varint(count);
}

// Calls add(index, count). Returns false if an index is not below `size`.
template <typename Add>
bool decode_sparse(ByteReader& in, std::size_t size, Add add) {
  const std::uint64_t bits = in.varint();
  for (std::size_t i = 0; i < size; ++i)
    if ((bits >> i & 1) != 0) add(i, in.varint());
  return bits >> size == 0;
}

}  // namespace

std::string_view name_of(Removal reason) {
  return removal_names[std::to_underlying(reason)];
}

void Ledger::open(VhostKey vhost, std::uint64_t present) {
  if (is_open()) return;
  vhost_ = vhost;
  received_ = acknowledged_ = 0;
  if (is_open() && present > 0) rare_.edit().opening = present;
}

std::uint64_t Ledger::balance() const {
  return opening() + received_ -
         std::accumulate(rare_->removed.begin(), rare_->removed.end(), acknowledged_);
}

void Ledger::encode(ByteWriter& out) const {
  out.varint(vhost_.value);
  out.varint(opening());
  out.varint(received_);
  out.varint(acknowledged_);
  encode_sparse(out, rare_->removed);
  encode_sparse(out, rare_->incidents);
}

bool Ledger::decode(ByteReader& in) {
  const VhostKey vhost(in.varint());
  open(vhost, in.varint());
  received_ = in.varint();
  acknowledged_ = in.varint();
  const auto add_removal = [this](std::size_t i, std::uint64_t n) { remove(Removal(i), n); };
  const auto add_incident = [this](std::size_t i, std::uint64_t n) { note(Incident(i), n); };
  return decode_sparse(in, removal_count, add_removal) &&
         decode_sparse(in, incident_count, add_incident) && in.ok() && is_open();
}

}  // namespace warren::queue
