#include "broker/protocols/kafka/transactions/transaction_watch.h"

#include <algorithm>
#include <cstddef>
#include <variant>

#include "broker/catalog/account_ids.h"
#include "broker/protocols/kafka/groups/field_codec.h"

namespace warren::kafka {

namespace {

// Each of these takes about a millisecond.
constexpr std::size_t ids_per_sweep_step = 2048;
constexpr std::size_t transaction_page_bytes = 1u << 20;
constexpr std::size_t bytes_per_skipped_id = 128;

constexpr Milliseconds id_sweep_pause{20};

}  // namespace

TransactionWatch::TransactionWatch(const TransactionTable& table, queue::StampClock clock,
                                   Ports ports)
    : table_(table),
      clock_(clock),
      ports_(std::move(ports)),
      changes_(table.unfinished().begin(), table.unfinished().end()),
      sweep_due_(clock.began) {}

void TransactionWatch::on_applied(const queue_group::PartChanges& changes) {
  changes_.insert(changes_.end(), changes.begin(), changes.end());
}

BootTime TransactionWatch::next_deadline() const {
  if (!changes_.empty()) return BootTime(0);
  return std::min({table_.by_slot().empty() ? never : sweep_due_,
                   by_due_.empty() ? never : by_due_.begin()->first,
                   waiting_.empty() ? never : waiting_.begin()->second.deadline});
}

void TransactionWatch::turn(const catalog::Snapshot& catalog, BootTime now) {
  if (next_deadline() > now) return;
  TransactionWorkDue work;
  for (const std::uint64_t slot : std::exchange(changes_, {})) {
    check(slot, now, work);
    answer_waiting_for(slot, now);
  }
  while (!by_due_.empty() && by_due_.begin()->first <= now)
    check(by_due_.begin()->second, now, work);
  while (!waiting_.empty() && waiting_.begin()->second.deadline <= now)
    answer_waiting(waiting_.begin()->first, now);
  if (sweep_due_ <= now) sweep(catalog, now, work);
  if (!work.unmarked.empty() || !work.commands.empty()) ports_.report(std::move(work));
}

void TransactionWatch::check(std::uint64_t slot, BootTime now, TransactionWorkDue& work) {
  Watched& watched = watched_[slot];
  by_due_.erase({watched.due, slot});
  if (!table_.unfinished().contains(slot)) {
    watched_.erase(slot);
    return;
  }
  const TransactionalId& id = table_.by_slot().at(slot);
  if (id.is_open() && clock_.stamp(now) < id.expires_at()) {
    watched.due = clock_.time(id.expires_at());
  } else if (id.is_open()) {
    work.commands.push_back({id.key, transaction_action::Expire()});
    watched.due = now + repeat_after;
  } else if (watched.reported != id.transaction || watched.due <= now) {
    work.unmarked.push_back(id);
    watched.reported = id.transaction;
    watched.due = now + repeat_after;
  }
  by_due_.emplace(watched.due, slot);
}

void TransactionWatch::sweep(const catalog::Snapshot& catalog, BootTime now,
                             TransactionWorkDue& work) {
  auto at = table_.by_slot().lower_bound(sweep_from_);
  for (std::size_t i = 0; at != table_.by_slot().end() && i < ids_per_sweep_step; ++at, ++i) {
    const TransactionalId& id = at->second;
    const bool is_deleted = catalog.index() >= id.catalog_index &&
                            !catalog::is_same_vhost(catalog, id.key.vhost, id.key.vhost_id);
    if (is_deleted || (!id.is_unfinished() && id.expires_at() <= clock_.stamp(now)))
      work.commands.push_back({id.key, transaction_action::Expire{is_deleted}});
  }
  const bool is_done = at == table_.by_slot().end();
  sweep_from_ = is_done ? 0 : at->first;
  sweep_due_ = now + (is_done ? sweep_period : id_sweep_pause);
}

std::uint64_t TransactionWatch::slot_of(const TransactionKey& key) const {
  const auto found = table_.slots().find(key);
  return found == table_.slots().end() ? TransactionTable::header_slot : found->second;
}

bool TransactionWatch::take_query(SessionId, const queue_group::PartQuery& query,
                                  const queue_group::PartAnswer& answer, BootTime now) {
  const auto decoded = decode_fields<TransactionQuery>(query.payload.view());
  if (!decoded) return false;
  if (const auto* listed = std::get_if<transaction_query::List>(&*decoded)) {
    answer(Bytes(encode_fields(list(*listed, clock_.stamp(now)))));
  } else if (const auto* await = std::get_if<transaction_query::Await>(&*decoded)) {
    const std::uint64_t slot = slot_of(await->key);
    waiting_.emplace(++last_waiting_, Waiting{slot, await->to_commit, answer, now + longest_wait});
    waiting_by_slot_.emplace(slot, last_waiting_);
    answer_waiting(last_waiting_, now);
  } else {
    const auto& marked = std::get<transaction_query::Marked>(*decoded);
    if (const auto watched = watched_.find(slot_of(marked.key)); watched != watched_.end()) {
      watched->second.marked = marked.transaction;
      answer_waiting_for(watched->first, now);
    }
    answer(Bytes(encode_fields(true)));
  }
  return true;
}

bool TransactionWatch::awaits_markers(std::uint64_t slot) const {
  const auto id = table_.by_slot().find(slot);
  if (id == table_.by_slot().end() || !id->second.lacks_markers()) return false;
  const auto watched = watched_.find(slot);
  return watched == watched_.end() || watched->second.marked != id->second.transaction;
}

void TransactionWatch::answer_waiting_for(std::uint64_t slot, BootTime now) {
  auto at = waiting_by_slot_.lower_bound({slot, 0});
  while (at != waiting_by_slot_.end() &&
         (at->first == slot || slot == TransactionTable::header_slot))
    answer_waiting((at++)->second, now);
}

void TransactionWatch::answer_waiting(std::uint64_t number, BootTime now) {
  const auto at = waiting_.find(number);
  const bool is_held = at->second.to_commit && clock_.stamp(now) < table_.held_until();
  const bool is_ready = !is_held && !awaits_markers(at->second.slot);
  if (!is_ready && now < at->second.deadline) return;
  const Waiting waiting = std::move(waiting_.extract(at).mapped());
  waiting_by_slot_.erase({waiting.slot, number});
  waiting.answer(Bytes(encode_fields(is_ready)));
}

TransactionPage TransactionWatch::list(const transaction_query::List& query, Stamp now) const {
  using enum transaction_query::List::Scope;
  TransactionPage page;
  std::size_t bytes = 0;
  for (auto at = table_.slots().lower_bound(query.from); at != table_.slots().end(); ++at) {
    const auto& [key, slot] = *at;
    if (query.scope == one_id ? key != query.from
                              : query.scope == one_vhost && key.vhost != query.from.vhost)
      break;
    if (bytes >= transaction_page_bytes) {
      page.next = key;
      return page;
    }
    bytes += bytes_per_skipped_id;
    if (query.only_unfinished && !table_.unfinished().contains(slot)) continue;
    const TransactionalId& id = table_.by_slot().at(slot);
    bytes += id.id_bytes() + id.participant_bytes();
    page.transactions.push_back({id});
    if (!id.is_unfinished()) continue;
    TransactionDescription& described = page.transactions.back();
    described.start_time_ms =
        static_cast<std::int64_t>(ports_.wall_offset().to_wall(id.started_at).value);
    described.age_ms = now.value - std::min(now, id.started_at).value;
  }
  if (query.scope == one_id) return page;
  for (TransactionUsage& usage : table_.usage(now))
    if (query.scope == all || usage.vhost == query.from.vhost)
      page.usage.push_back(std::move(usage));
  return page;
}

}  // namespace warren::kafka
