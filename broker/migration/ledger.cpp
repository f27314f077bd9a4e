#include "broker/migration/ledger.h"

#include <algorithm>

namespace warren::migration {

namespace {

std::string result_of(const LedgerRow& row) {
  if (row.gone() > 0)
    return fmt::format("{} {}", row.gone(),
                       row.has_other_exits ? "consumed or expired at the source" : "MISSING");
  if (!row.adds_up()) return "incomplete";
  if (const std::uint64_t count = row.at_last_delivery + row.from_auto_delete; count > 0)
    return fmt::format("moved, {} read only once", count);
  return row.is_stream ? "copied" : "moved";
}

}  // namespace

void LedgerRow::on_taken_from_source(std::uint64_t messages) {
  taken += messages;
  if (at_source) *at_source -= std::min(*at_source, messages);
}

void LedgerRow::on_deleted_at_source() {
  if (may_expire) waiting = std::max(waiting, at_source.value_or(0));
  at_source = 0;
  is_verified = has_other_exits = true;
}

void LedgerRow::on_transfer(std::uint64_t settled, std::uint64_t arrived,
                            std::uint64_t redelivered) {
  requeued -= std::min(requeued, redelivered);
  requeued += arrived - std::min(arrived, confirmed + saved - settled);
  received = std::max(received, confirmed + saved + requeued);
  has_other_exits &= outstanding() > 0;
}

std::uint64_t LedgerRow::outstanding() const {
  return received - std::min(received, confirmed + saved);
}

std::vector<std::string> table_of(const Ledger& all, bool to_rabbitmq) {
  constexpr std::size_t max_name_width = 40;
  Ledger ledger = all;
  const std::size_t empty = std::erase_if(ledger, [](const auto& one) {
    const LedgerRow& row = one.second;
    return row.adds_up() && !row.drops.is_uncounted &&
           row.received + row.confirmed + row.drops.count + row.drops.at_rabbitmq == 0;
  });
  std::size_t vhost_width = 5, queue_width = 5;
  for (const auto& [name, row] : ledger) {
    vhost_width = std::clamp(name.first.size(), vhost_width, max_name_width);
    queue_width = std::clamp(name.second.size(), queue_width, max_name_width);
  }
  std::vector<std::string> lines;
  const auto add = [&](const QueueName& name, const auto&... cells) {
    lines.push_back(fmt::format("{:<{}}  {:<{}}  {:>9}  {:>9}  {:>5}  {:>9}  {:>7}  {}", name.first,
                                vhost_width, name.second, queue_width, cells...));
  };
  if (!ledger.empty())
    add({"vhost", "queue"}, "received", "confirmed", "saved", "at source", "dropped", "result");
  bool has_uncounted = false;
  for (const auto& [name, row] : ledger) {
    const std::string count = row.at_source ? fmt::to_string(*row.at_source) : "unknown";
    const bool is_uncounted = row.drops.is_uncounted || (to_rabbitmq && row.drops.is_possible);
    has_uncounted |= is_uncounted;
    add(name, std::max(row.received, row.confirmed + row.saved), row.confirmed, row.saved,
        row.is_stream ? "all" : count,
        fmt::format("{}{}", row.drops.count + row.drops.at_rabbitmq, is_uncounted ? "+?" : ""),
        result_of(row));
  }
  if (has_uncounted) lines.emplace_back("+?: RabbitMQ cannot tell how many messages it dropped.");
  if (empty > 0)
    lines.push_back(fmt::format("{} had no messages to move.", quantity(empty, "queue")));
  return lines;
}

}  // namespace warren::migration
