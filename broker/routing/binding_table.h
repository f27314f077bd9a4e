// BindingTable: the bindings of one exchange, arranged for matching as its type needs. Copies
// share; changing one of 100,000 bindings costs a few nodes. Pure value: any thread may read.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "broker/base/result.h"
#include "broker/routing/hashed_table.h"
#include "broker/routing/headers_match.h"
#include "broker/routing/hop_limit.h"
#include "broker/routing/message.h"
#include "broker/routing/target_set.h"
#include "broker/routing/topic_table.h"

namespace warren::routing {

enum class ExchangeType : std::uint8_t {
  direct,
  fanout,
  topic,
  headers,
  consistent_hash,
  modulus_hash,
  random,
  delayed,         // routes as another type, which its arguments name; no BindingTable has it
  recent_history,  // routes as a fanout; likewise
  local_random,    // the router chooses, who knows where queues live
  federation_upstream
};
// As clients name them, in that order. `recent_history` and `local_random` each have a catalog
// command of their own, because they were added before there were feature levels.
inline constexpr auto exchange_type_names = std::to_array<std::string_view>(
    {"direct", "fanout", "topic", "headers", "x-consistent-hash", "x-modulus-hash", "x-random",
     "x-delayed-message", "x-recent-history", "x-local-random", "x-federation-upstream"});
std::optional<ExchangeType> exchange_type_of(std::string_view name);

struct Binding {
  Target target;
  std::string_view routing_key;
  std::span<const HeaderField> arguments;
  std::uint64_t hash_id = 0;  // see HashedTable::add
};

class BindingTable {
 public:
  // `on`: for consistent_hash only. REQUIRES: type is neither `delayed` nor `recent_history`.
  explicit BindingTable(ExchangeType type, HashOn on = {});
  // For the type `federation_upstream`.
  explicit BindingTable(HopLimit limit);

  // Error: 406 for a key or arguments that the type refuses; REQUIRES add only of what check
  // accepts.
  Result<void> check(const Binding& binding) const;
  void add(const Binding& binding);
  void remove(const Binding& binding);
  void match(const Message& message, Matched& matched) const;
  // As HashedTable::choose_hash_id. Returns 0 for an exchange, or if this table does not hash.
  std::uint64_t choose_hash_id(const Target& target, std::uint64_t wanted) const;
  // Of what it matches one queue alone gets the message, one near to its publisher.
  bool chooses_near() const { return std::holds_alternative<NearTargets>(table_); }

 private:
  struct NearTargets {
    TargetSet queues;
  };
  struct LimitedTargets {
    TargetSet targets;
    std::shared_ptr<const HopLimit> limit;
  };
  struct KeyRow {
    std::string key;
    TargetSet targets;
  };
  struct KeyTraits {
    using Key = std::string_view;
    static Key key(const KeyRow& row) { return row.key; }
    static std::uint64_t hash(const Key& key) { return hash_octets(key); }
  };
  using Direct = PersistentMap<KeyRow, KeyTraits>;

  std::variant<Direct, TargetSet, TopicTable, HeadersTable, HashedTable, NearTargets,
               LimitedTargets>
      table_;
};

}  // namespace warren::routing
