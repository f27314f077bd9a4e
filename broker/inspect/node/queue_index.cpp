#include "broker/inspect/node/queue_index.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace warren {

namespace {

using Queue = QueueIndex::Queue;

constexpr Milliseconds kept_for{300'000};  // longer than monitors pause between their listings

bool is_before(Queue a, Queue b) {
  return std::tie(a->vhost, a->name) < std::tie(b->vhost, b->name);
}

// The queues and their names lie all over the memory, so both are fetched ahead.
void add_matching(std::vector<Queue>& to, std::span<const Queue> queues,
                  const inspect::QueueChoice& choice) {
  constexpr std::size_t ahead = 8;
  if (!choice.matches) {
    to.insert(to.end(), queues.begin(), queues.end());
    return;
  }
  for (std::size_t i = 0; i < queues.size(); ++i) {
    if (i + 2 * ahead < queues.size()) {
      __builtin_prefetch(&queues[i + 2 * ahead]->name);
      __builtin_prefetch(queues[i + ahead]->name.data());
    }
    if (choice.matches(queues[i]->name)) to.push_back(queues[i]);
  }
}

}  // namespace

inspect::Page<Queue> QueueIndex::choose(const Catalog& catalog, const std::string& vhost,
                                        const inspect::QueueChoice& choice, BootTime now) {
  if (choice.name) {
    const Queue one = catalog->queue(vhost, *choice.name);
    return inspect::choose(std::vector<Queue>(one == nullptr ? 0 : 1, one), choice);
  }
  used_at_ = now;
  if (catalog != catalog_) update(catalog);
  std::vector<Queue> matching;
  std::size_t seen = 0;
  for (auto begin = sorted_.begin(), end = begin; begin != sorted_.end(); begin = end) {
    const std::string& its = (*begin)->vhost;
    end = std::partition_point(begin, sorted_.end(), [&](Queue one) { return one->vhost == its; });
    if ((!vhost.empty() && its != vhost) || (choice.sees && !choice.sees(its))) continue;
    seen += static_cast<std::size_t>(end - begin);
    add_matching(matching, {begin, end}, choice);
  }
  inspect::Page<Queue> page{seen, matching.size(), {}};
  if (choice.by_name && !matching.empty() && matching.front()->vhost != matching.back()->vhost) {
    inspect::QueueChoice order = choice;
    order.sees = nullptr;
    order.matches = nullptr;
    page.rows = inspect::choose(std::move(matching), order).rows;
    return page;
  }
  if (choice.reversed) std::ranges::reverse(matching);
  const auto rest = std::span(matching).subspan(std::min(choice.first, matching.size()));
  const auto shown = rest.first(std::min(choice.count, rest.size()));
  page.rows.assign(shown.begin(), shown.end());
  return page;
}

// Catalogs share the queues that did not change: only the others are read.
void QueueIndex::update(const Catalog& catalog) {
  boost::unordered_flat_set<Queue> present;
  present.reserve(catalog->queue_count());
  std::vector<Queue> added;
  catalog->visit_queues([&](const catalog::QueueInfo& queue) {
    present.insert(&queue);
    if (!known_.contains(&queue) && !queue.hidden()) added.push_back(&queue);
  });
  std::erase_if(sorted_, [&](Queue queue) { return !present.contains(queue); });
  insert(std::move(added));
  known_ = std::move(present);
  catalog_ = catalog;
}

// A merge would compare, and so read, every queue that was there.
void QueueIndex::insert(std::vector<Queue> added) {
  std::ranges::sort(added, is_before);
  std::vector<Queue> all;
  all.reserve(sorted_.size() + added.size());
  auto from = sorted_.begin();
  for (Queue queue : added) {
    const auto place = std::lower_bound(from, sorted_.end(), queue, is_before);
    all.insert(all.end(), std::exchange(from, place), place);
    all.push_back(queue);
  }
  all.insert(all.end(), from, sorted_.end());
  sorted_ = std::move(all);
}

void QueueIndex::rest(BootTime now) {
  if (catalog_ && now - used_at_ > kept_for) *this = QueueIndex();
}

}  // namespace warren
