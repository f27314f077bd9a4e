#include "storage/linked_blobs/wal_index.h"

#include <algorithm>
#include <utility>

namespace warren::storage {

void WalIndex::enable(std::uint32_t family) {
  const std::lock_guard lock(mutex_);
  family_ = family;
}

void WalIndex::on_created(WalNumber number, std::string path) {
  const std::lock_guard lock(mutex_);
  WalScanner scanner(min_value_bytes,
                     [this, number](const WalOperation& operation) { apply(number, operation); });
  logs_.emplace(number, Log{std::move(path), std::move(scanner)});
  newest_ = number;
}

void WalIndex::on_appended(WalNumber number, std::string_view bytes) {
  const std::lock_guard lock(mutex_);
  if (Log* log = find_log(number)) log->scanner.append(bytes);
}

void WalIndex::on_synced(WalNumber number, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  if (Log* log = find_log(number)) log->synced_bytes = std::max(log->synced_bytes, bytes);
}

void WalIndex::on_deleted(WalNumber number) {
  const std::lock_guard lock(mutex_);
  logs_.erase(number);
  std::erase_if(values_, [&](const auto& one) { return one.second.log == number; });
}

std::optional<WalIndex::Location> WalIndex::find(std::string_view key, const WalValue& wanted) {
  const std::lock_guard lock(mutex_);
  const auto found = values_.find(key);
  if (found == values_.end()) return std::nullopt;
  const auto& [log, value] = found->second;
  if (value.size != wanted.size || value.crc != wanted.crc) return std::nullopt;
  return Location{log, value.offset};
}

std::optional<std::string> WalIndex::claim(WalNumber number) {
  const std::lock_guard lock(mutex_);
  Log* const log = find_log(number);
  if (log == nullptr || log->is_claimed || number == newest_) return std::nullopt;
  const std::uint64_t bytes = log->scanner.size();
  if (log->synced_bytes != bytes || bytes < min_log_bytes || log->live_bytes < bytes / 8 * 7)
    return std::nullopt;
  log->is_claimed = true;
  return log->path;
}

WalIndex::Log* WalIndex::find_log(WalNumber number) {
  const auto found = logs_.find(number);
  return found == logs_.end() ? nullptr : &found->second;
}

void WalIndex::apply(WalNumber number, const WalOperation& operation) {
  using Kind = WalOperation::Kind;
  if (operation.family != family_) return;
  const auto is_replaced = [&](const std::string& key) {
    return operation.kind == Kind::erase_range ? key < operation.end : key == operation.key;
  };
  auto at = values_.lower_bound(operation.key);
  for (; at != values_.end() && is_replaced(at->first); at = values_.erase(at))
    logs_.at(at->second.log).live_bytes -= at->second.value.size;
  if (operation.kind != Kind::put || operation.value.size < min_value_bytes) return;
  values_.emplace_hint(at, operation.key, Indexed{number, operation.value});
  logs_.at(number).live_bytes += operation.value.size;
}

}  // namespace warren::storage
