#include "broker/protocols/mqtt/pending_filters.h"

#include <algorithm>
#include <utility>

#include "broker/protocols/mqtt/codec/topic.h"

namespace warren::mqtt {

PendingFilters::Registration::Registration(PendingFilters& local, RequestedFilters request)
    : local_(local),
      request_(std::make_shared<const RequestedFilters>(std::move(request))),
      expiry_(local.reactor_) {
  local_.change_all_copies(&PendingFilters::add, request_);
  expiry_.start(max_pending_time, [this] { withdraw(); });
}

void PendingFilters::Registration::withdraw() {
  if (request_) local_.change_all_copies(&PendingFilters::remove, std::exchange(request_, nullptr));
}

PendingFilters::Copies PendingFilters::create(const std::vector<runtime::Scheduler*>& reactors) {
  Copies copies;
  for (runtime::Scheduler* reactor : reactors) {
    auto copy = std::make_shared<PendingFilters>(*reactor);
    for (const std::shared_ptr<PendingFilters>& other : copies) {
      other->other_copies_.push_back(copy);
      copy->other_copies_.push_back(other);
    }
    copies.push_back(std::move(copy));
  }
  return copies;
}

bool PendingFilters::Entry::matches(std::string_view vhost, std::string_view topic) const {
  return request->vhost == vhost && topic_matches(filter, topic);
}

bool PendingFilters::matches(std::string_view vhost, std::string_view topic) const {
  return std::ranges::any_of(entries_,
                             [&](const Entry& entry) { return entry.matches(vhost, topic); });
}

std::size_t PendingFilters::watch(std::string_view vhost, std::string_view topic,
                                  const std::function<void()>& removed) {
  std::size_t count = 0;
  for (Entry& entry : entries_) {
    if (!entry.matches(vhost, topic)) continue;
    entry.watchers.push_back(removed);
    ++count;
  }
  return count;
}

void PendingFilters::change_all_copies(void (PendingFilters::*change)(const Request&),
                                       const Request& request) {
  for (const std::weak_ptr<PendingFilters>& copy : other_copies_)
    if (const std::shared_ptr<PendingFilters> other = copy.lock())
      other->reactor_.post([other, change, request] { std::invoke(change, *other, request); });
  std::invoke(change, *this, request);
}

void PendingFilters::add(const Request& request) {
  for (const std::string& filter : request->filters)
    if (room() > 0) entries_.push_back({request, filter, {}});
}

void PendingFilters::remove(const Request& request) {
  for (const Entry& entry : entries_) {
    if (entry.request != request) continue;
    for (const std::function<void()>& removed : entry.watchers)
      removed();
  }
  std::erase_if(entries_, [&](const Entry& entry) { return entry.request == request; });
}

}  // namespace warren::mqtt
