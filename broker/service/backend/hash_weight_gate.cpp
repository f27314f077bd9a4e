#include "broker/service/backend/hash_weight_gate.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <string>
#include <variant>

#include "broker/catalog/snapshot.h"
#include "broker/routing/binding_table.h"
#include "broker/routing/hashed_table.h"
#include "broker/runtime/resources.h"

namespace warren::service {

namespace {

constexpr std::uint64_t bytes_per_weight = 280;
constexpr std::uint64_t weight_between_counts = 50'000;

// A missing exchange counts as a consistent-hash one, because its declare may be in flight.
std::uint64_t hash_weight_of(const catalog::Snapshot& catalog, const auto& binding) {
  const std::string& key = binding.routing_key;
  std::uint64_t weight = 0;
  const char* end = key.data() + key.size();
  if (std::from_chars(key.data(), end, weight).ptr != end ||
      weight > routing::HashedTable::most_weight)
    return 0;
  const catalog::ExchangeInfo* source = catalog.exchange(binding.vhost, binding.source);
  const bool may_hash = source == nullptr || routing::exchange_type_of(source->type) ==
                                                 routing::ExchangeType::consistent_hash;
  return may_hash ? weight : 0;
}

}  // namespace

void HashWeightGate::define(catalog::Command command, Done<catalog::Outcome> done) {
  waiting_.emplace_back(std::move(command), std::move(done));
  pass_waiting();
}

void HashWeightGate::pass_waiting() {
  for (; !waiting_.empty(); waiting_.pop_front()) {
    auto& [command, done] = waiting_.front();
    const auto* bind = std::get_if<catalog::Bind>(&command);
    const auto catalog = bind != nullptr ? node_status_.catalog() : nullptr;
    const std::uint64_t weight = bind != nullptr && catalog ? hash_weight_of(*catalog, *bind) : 0;
    if (weight == 0) {
      member_.define(command, std::move(done));
      continue;
    }
    if (weight > allowance_) {
      if (binds_in_flight_ > 0) return;  // The count must include them.
      if (const auto room = renew_allowance(*bind, weight); !room) {
        done(catalog::Outcome{.error = room.error()});
        continue;
      }
    }
    allowance_ -= weight;
    ++binds_in_flight_;
    member_.define(command, [this, answer = std::move(done)](Result<catalog::Outcome> result) {
      answer(std::move(result));
      if (--binds_in_flight_ == 0 && !waiting_.empty()) reactor_.post([this] { pass_waiting(); });
    });
  }
}

Result<void> HashWeightGate::renew_allowance(const catalog::Bind& bind, std::uint64_t weight) {
  const auto catalog = node_status_.catalog();
  std::uint64_t total = weight;
  bool is_repeated = false;
  catalog->visit_bindings([&](const catalog::BindingInfo& one) {
    total += hash_weight_of(*catalog, one);
    is_repeated |= one.destination == bind.destination && one.source == bind.source &&
                   one.vhost == bind.vhost && one.kind == bind.kind &&
                   one.routing_key == bind.routing_key;
  });
  const std::uint64_t limit = runtime::memory_octets() / 2 / bytes_per_weight;
  if (total > limit && !is_repeated)
    return fail(ReplyCode::resource_error,
                fmt::format("the node has memory for x-consistent-hash weights of {} in total: use "
                            "smaller binding keys, since only their ratio matters",
                            limit));
  allowance_ = weight + std::min(weight_between_counts, limit - std::min(total, limit));
  return {};
}

}  // namespace warren::service
