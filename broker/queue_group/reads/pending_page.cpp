#include "broker/queue_group/reads/pending_page.h"

#include <algorithm>
#include <string>
#include <utility>

namespace warren::queue_group {

namespace {

// Handling a row takes as long as copying this many bytes.
constexpr std::size_t min_row_cost_bytes = 128;
// A page keeps its entries in memory. It is copied out of them if they are this much larger.
constexpr std::size_t max_entry_excess = 8;

// Transactions upload small bodies too. Such a body is joined here, so that it needs no hold.
bool has_inline_part(const LogItem& item) {
  return item.parts.size() == 1 && item.parts[0].size <= max_inline_part_bytes;
}

}  // namespace

PendingPage::PendingPage(std::vector<LogItem> items, EntryLoader& loader)
    : items_(std::move(items)) {
  const auto want = [&](EntryIndex entry) {
    std::shared_ptr<const EntryLoad>& load = loads_[entry];
    if (!load) load = loader.want(entry);
  };
  for (const LogItem& item : items_) {
    want(item.row.id.entry);
    std::size_t bytes = std::size_t{item.row.size} + item.row.properties;
    if (has_inline_part(item))
      want(item.parts[0].at.entry);
    else
      for (const queue::BodyPart& part : item.parts)
        bytes -= std::min<std::size_t>(bytes, part.size);
    bytes_ += std::max(bytes, min_row_cost_bytes);
  }
}

bool PendingPage::has_arrived() const {
  return std::ranges::all_of(loads_, [](const auto& load) { return load.second->has_arrived; });
}

bool PendingPage::fill(LogItem& item) const {
  const auto find = [this](MessageId id) { return loads_.at(id.entry)->at(id.slot); };
  const queue::Content* content = find(item.row.id);
  if (content == nullptr) return false;
  // The slot of a message that was trimmed from its entry is empty.
  const bool has_bytes_here = item.row.properties > 0 || (item.row.size > 0 && item.parts.empty());
  if (content->size() == 0 && has_bytes_here) return false;
  item.content = *content;
  if (!has_inline_part(item)) return true;
  const queue::Content* part = find(item.parts[0].at);
  if (part == nullptr) return false;
  const std::string body = std::string(part->body).append(content->body);
  item.content.body = body;
  item.content = queue::own_copy(item.content);
  item.parts.clear();
  return true;
}

std::vector<LogItem> PendingPage::take() {
  std::size_t filled = 0, entry_bytes = 0;
  while (filled < items_.size() && fill(items_[filled]))
    ++filled;
  items_.resize(filled);
  for (const auto& [entry, load] : loads_)
    if (load->contents) entry_bytes += load->contents->bytes;
  if (entry_bytes > max_entry_excess * bytes_)
    for (LogItem& item : items_)
      item.content = queue::own_copy(item.content);
  return std::exchange(items_, {});
}

}  // namespace warren::queue_group
