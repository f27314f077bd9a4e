// The key of a snapshot's part is 'y' and a slot (u64). Its value is the Header for slot 0, and
// otherwise a TransactionalId, as field_codec.h encodes them.
#include "broker/protocols/kafka/transactions/transaction_table.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/protocols/kafka/groups/field_codec.h"
#include "broker/protocols/kafka/transactions/transaction_limits.h"
#include "broker/routing/hash.h"

namespace warren::kafka {

namespace {

// Flink starts a producer for each checkpoint, which may then be idle for most of its timeout.
Stamp replaceable_from(const TransactionalId& id) {
  const std::uint64_t idle_ms = id.transaction.number > 1 ? transaction_limits::reused_idle_ms
                                                          : transaction_limits::single_use_idle_ms;
  return id.changed_at.next(std::max<std::uint64_t>(idle_ms, id.timeout_ms));
}

}  // namespace

TransactionOutcome TransactionTable::apply(const TransactionCommand& command,
                                           const Context& context) {
  if (command.recovery > header_.recovery) {
    header_.recovery = command.recovery;
    for (const auto& [key, slot] : slots_) {
      begin_change(slot, context).retire(context.now);
      end_change(slot);
    }
  }
  const TransactionAction* action = &command.action;
  if (std::holds_alternative<transaction_action::Barrier>(*action)) return {};
  if (const auto* held = std::get_if<transaction_action::HoldCommits>(action))
    return hold(held->duration_ms, context);
  if (const auto* asked = std::get_if<transaction_action::Resolve>(action))
    return {ErrorCode::none, resolve(asked->transaction)};
  if (const auto* writers = std::get_if<transaction_action::AbortWriters>(action))
    return {abort_writers(*writers, context)};
  if (const auto* init = std::get_if<transaction_action::Init>(action)) {
    if (init->unused_id < 0) return {ErrorCode::invalid_request};
    if (const ErrorCode error = create(command.key, context); error != ErrorCode::none)
      return {error};
  }
  return apply_to_id(command, context);
}

TransactionOutcome TransactionTable::apply_to_id(const TransactionCommand& command,
                                                 const Context& context) {
  const auto found = slots_.find(command.key);
  if (found == slots_.end())
    return {std::holds_alternative<transaction_action::Abort>(command.action)
                ? ErrorCode::transactional_id_not_found
                : ErrorCode::invalid_producer_id_mapping};
  const std::uint64_t slot = found->second;
  if (const auto* verify = std::get_if<transaction_action::Verify>(&command.action))
    return by_slot_.at(slot).verify(*verify);
  if (const auto* due = std::get_if<transaction_action::Expire>(&command.action)) {
    expire(slot, due->is_vhost_deleted, context);
    return {};
  }
  const std::uint64_t session = routing::hash_mix(context.session.incarnation.value,
                                                  routing::hash_mix(context.session.node.value, 0));
  Change change{.now = context.now,
                .counter = header_.counter,
                .writer = routing::hash_mix(command.connection, session),
                .seen = command.seen,
                .room_bytes = room_for(command.key.vhost, &Usage::participant_bytes)};
  TransactionalId& id = begin_change(slot, context);
  id.catalog_index = std::max(id.catalog_index, command.catalog_index);
  const bool was_open = id.is_open();
  const TransactionOutcome outcome = change_id(id, command.action, change);
  if (was_open && id.is_committed()) ++header_.commits;
  end_change(slot);
  return outcome;
}

TransactionOutcome TransactionTable::change_id(TransactionalId& id, const TransactionAction& action,
                                               Change& change) {
  if (const auto* init = std::get_if<transaction_action::Init>(&action))
    return id.init(*init, change);
  if (const auto* add = std::get_if<transaction_action::Add>(&action)) return id.add(*add, change);
  if (const auto* end = std::get_if<transaction_action::End>(&action))
    return id.end(*end, change.now >= header_.held_until, change.now);
  if (const auto* complete = std::get_if<transaction_action::Complete>(&action))
    id.complete(complete->transaction);
  if (const auto* abort = std::get_if<transaction_action::Abort>(&action)) {
    if (!id.is_open() || (abort->only && abort->only != id.transaction))
      return {ErrorCode::invalid_txn_state};
    id.force_abort(change.now);
  }
  return {};
}

ErrorCode TransactionTable::create(const TransactionKey& key, const Context& context) {
  if (slots_.contains(key)) return ErrorCode::none;
  if (key.name.empty() || key.name.size() > transaction_limits::id_bytes)
    return ErrorCode::invalid_request;
  TransactionalId id{key};
  if (!make_room(id, context)) return transactions_full;
  const std::uint64_t slot = ++header_.counter;
  slots_.emplace(key, slot);
  by_slot_.emplace(slot, std::move(id));
  end_change(slot);
  return ErrorCode::none;
}

// The vhost may be far beyond its room, because others have taken their guarantees. It is enough
// that it does not grow.
bool TransactionTable::make_room(const TransactionalId& id, const Context& context) {
  std::size_t freed = 0;
  while (id.id_bytes() > std::max(freed, room_for(id.key.vhost, &Usage::id_bytes))) {
    const auto usage = by_vhost_.find(id.key.vhost);
    if (usage == by_vhost_.end() || usage->second.idle.empty()) return false;
    const auto [from, slot] = usage->second.idle.begin()->first;
    if (context.now < from) return false;
    freed += by_slot_.at(slot).id_bytes();
    erase(slot, context);
  }
  return true;
}

void TransactionTable::expire(std::uint64_t slot, bool is_vhost_deleted, const Context& context) {
  const TransactionalId& id = by_slot_.at(slot);
  if (id.lacks_markers() || (!is_vhost_deleted && context.now < id.expires_at())) return;
  if (id.is_open()) {
    begin_change(slot, context).force_abort(context.now);
    return end_change(slot);
  }
  erase(slot, context);
}

void TransactionTable::erase(std::uint64_t slot, const Context& context) {
  slots_.erase(begin_change(slot, context).key);
  by_slot_.erase(slot);
}

TransactionOutcome TransactionTable::hold(std::uint32_t duration_ms, const Context& context) {
  header_.held_until = duration_ms == 0
                           ? Stamp()
                           : context.now.next(std::min(duration_ms, transaction_limits::hold_ms));
  context.changes.push_back(header_slot);
  const bool is_marking = std::ranges::any_of(
      unfinished_, [this](std::uint64_t slot) { return by_slot_.at(slot).is_committed(); });
  return {is_marking ? ErrorCode::concurrent_transactions : ErrorCode::none, header_.commits};
}

std::uint64_t TransactionTable::resolve(TransactionNumber transaction) const {
  using transaction_action::Resolve;
  if (unfinished_numbers_.contains(transaction)) return Resolve::unfinished;
  return committed_numbers_.contains(transaction) ? Resolve::committed : Resolve::gone;
}

ErrorCode TransactionTable::abort_writers(transaction_action::AbortWriters abort,
                                          const Context& context) {
  std::ranges::sort(abort.streams);
  const auto is_named = [&](QueueId stream) {
    return std::ranges::binary_search(abort.streams, stream);
  };
  ErrorCode error = ErrorCode::none;
  for (const std::uint64_t slot : std::vector(unfinished_.begin(), unfinished_.end())) {
    const TransactionalId& id = by_slot_.at(slot);
    if (!abort.is_for_all && std::ranges::none_of(id.participants.streams, is_named)) continue;
    error = ErrorCode::concurrent_transactions;
    if (!id.is_open()) continue;
    begin_change(slot, context).force_abort(context.now);
    end_change(slot);
  }
  return error;
}

const TransactionalId* TransactionTable::find(const TransactionKey& key) const {
  const auto found = slots_.find(key);
  return found == slots_.end() ? nullptr : &by_slot_.at(found->second);
}

TransactionalId& TransactionTable::begin_change(std::uint64_t slot, const Context& context) {
  TransactionalId& id = by_slot_.at(slot);
  const auto usage = by_vhost_.find(id.key.vhost);
  usage->second.id_bytes -= id.id_bytes();
  usage->second.participant_bytes -= id.participant_bytes();
  if (id.is_unfinished())
    unfinished_numbers_.erase(unfinished_numbers_.find(id.transaction));
  else
    usage->second.idle.erase({replaceable_from(id), slot});
  if (usage->second.id_bytes == 0) by_vhost_.erase(usage);
  bytes_ -= id.id_bytes() + id.participant_bytes();
  unfinished_.erase(slot);
  committed_numbers_.erase(committed_numbers_.find(id.last_committed));
  unsaved_.insert(slot);
  context.changes.push_back(slot);
  return id;
}

void TransactionTable::end_change(std::uint64_t slot) {
  const TransactionalId& id = by_slot_.at(slot);
  Usage& usage = by_vhost_[id.key.vhost];
  usage.id_bytes += id.id_bytes();
  usage.participant_bytes += id.participant_bytes();
  bytes_ += id.id_bytes() + id.participant_bytes();
  committed_numbers_.insert(id.last_committed);
  if (id.is_unfinished()) {
    unfinished_.insert(slot);
    unfinished_numbers_.insert(id.transaction);
  } else {
    usage.idle[{replaceable_from(id), slot}] = id.id_bytes();
  }
}

// Ids stay for days, so they never get the last bytes, which transactions need.
std::size_t TransactionTable::room_for(const std::string& vhost, std::size_t Usage::* kind) const {
  using namespace transaction_limits;
  const auto below = [](std::size_t limit, std::size_t used) {
    return limit - std::min(limit, used);
  };
  const auto usage = by_vhost_.find(vhost);
  const std::size_t own = usage == by_vhost_.end() ? 0 : usage->second.*kind;
  const std::size_t most = host_bytes - (kind == &Usage::id_bytes ? guaranteed_bytes : 0);
  return std::max(below(shared_bytes, bytes_),
                  std::min(below(guaranteed_bytes, own), below(most, bytes_)));
}

std::vector<TransactionUsage> TransactionTable::usage(Stamp now) const {
  std::vector<TransactionUsage> all;
  for (const auto& [vhost, used] : by_vhost_) {
    std::size_t replaceable = 0;
    for (auto at = used.idle.begin(); at != used.idle.end() && at->first.first <= now; ++at)
      replaceable += at->second;
    all.push_back({vhost, used.id_bytes + used.participant_bytes - replaceable,
                   room_for(vhost, &Usage::id_bytes) + replaceable});
  }
  return all;
}

StatePart TransactionTable::part_of(std::uint64_t slot) const {
  ByteWriter key{std::string(transaction_key_prefix)};
  key.u64_be(slot);
  if (slot == header_slot && header_ != Header()) return {key.take(), encode_fields(header_)};
  const auto id = by_slot_.find(slot);
  if (id == by_slot_.end()) return {key.take(), std::nullopt};
  return {key.take(), encode_fields(id->second)};
}

void TransactionTable::snapshot(std::vector<StatePart>& parts) const {
  if (header_ != Header()) parts.push_back(part_of(header_slot));
  for (const auto& [slot, id] : by_slot_)
    parts.push_back(part_of(slot));
}

void TransactionTable::take_changes(bool everything, std::vector<StatePart>& parts) {
  if (std::exchange(saved_header_, header_) != header_) unsaved_.insert(header_slot);
  for (const std::uint64_t slot : std::exchange(unsaved_, {}))
    if (StatePart part = part_of(slot); !everything || !part.octets)
      parts.push_back(std::move(part));
  if (everything) snapshot(parts);
}

// The keys come in their order, so the header is first.
bool TransactionTable::restore(std::string_view key, std::string_view bytes) {
  ByteReader in(key.substr(1));
  const std::uint64_t slot = in.u64_be();
  if (!in.ok() || !in.at_end()) return false;
  if (slot == header_slot) {
    saved_header_ = header_ = decode_fields<Header>(bytes).value_or(Header());
    return header_ != Header();
  }
  auto id = decode_fields<TransactionalId>(bytes);
  if (!id || !id->is_valid() || slot > header_.counter || by_slot_.contains(slot) ||
      !slots_.emplace(id->key, slot).second)
    return false;
  by_slot_.emplace(slot, *std::move(id));
  end_change(slot);
  return true;
}

}  // namespace warren::kafka
