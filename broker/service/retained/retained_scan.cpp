#include "broker/service/retained/retained_scan.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include "broker/service/backend/group_key.h"
#include "broker/service/message.h"

namespace warren::service {

namespace {

constexpr Milliseconds scan_time_limit{30'000}, scan_retry_pause{50};
// Longer than an election. A node that hangs must not delay subscribers by the publish timeout.
constexpr Milliseconds max_wait_for_publishes{3'000};
constexpr std::size_t wildcard_page_bytes = 256u << 10;
// Most filters of a long list match one small message, so a round trip for each would dominate.
constexpr std::size_t max_filters_read_ahead = 32, max_bytes_read_ahead = 2u << 20;

std::size_t expected_page_bytes(std::string_view filter) {
  const bool has_wildcard = filter.find_first_of("+#") != std::string_view::npos;
  return has_wildcard ? wildcard_page_bytes : uncharged_bytes;
}

std::size_t bytes_in(const Result<queue::BrowsedPage>& page) {
  std::size_t bytes = 0;
  if (page)
    for (const queue::Delivery& message : page->messages)
      bytes += message.content.size();
  return bytes;
}

std::size_t size_with_parts(const queue::Delivery& message) {
  std::size_t bytes = message.content.size();
  for (const queue::BodyPart& part : message.parts)
    bytes += part.size;
  return bytes;
}

}  // namespace

RetainedScan::RetainedScan(const Ports& ports, const catalog::QueueInfo& store,
                           std::vector<std::string> filters)
    : groups_(ports.groups),
      group_(store.group),
      store_(store.id),
      filters_(std::move(filters)),
      memory_(ports.memory, Pool::fetches),
      first_pages_memory_(ports.memory, Pool::output),
      pause_(ports.reactor),
      time_limit_(ports.reactor) {}

void RetainedScan::next(Done<RetainedPage> done) {
  done_ = std::move(done);
  memory_.set(0);
  time_limit_.start(scan_time_limit, [this] {
    callbacks_.cut();
    pause_.cancel();
    std::exchange(done_, nullptr)(
        fail(ReplyCode::internal_error,
             "timed out while reading retained messages: their group has no leader, or this node "
             "is short of memory"));
  });
  pause_.start(BootTime(0), [this] { advance(); });
}

void RetainedScan::advance() {
  if (stage_ == Stage::awaiting_publishes) return await_publishes();
  if (stage_ == Stage::confirming_leader) return confirm_leader();
  if (unread_.empty()) return read_page();
  if (parts_.size() < unread_.front().parts.size()) return fetch_part();
  hand_over();
}

void RetainedScan::retry() {
  if (parts_.empty()) memory_.set(0);
  pause_.start(scan_retry_pause, [this] { advance(); });
}

// A publish that was routed before the subscriber's binding existed reaches it only by this scan.
void RetainedScan::await_publishes() {
  const auto proceed = [this] {
    if (stage_ != Stage::awaiting_publishes) return;
    pause_.cancel();
    stage_ = Stage::confirming_leader;
    advance();
  };
  pause_.start(max_wait_for_publishes, proceed);
  groups_.when_responsive_nodes_decided(group_, callbacks_.guard(proceed));
}

// A deposed leader could answer with old values, but cannot commit this command, which has no
// effect.
void RetainedScan::confirm_leader() {
  GroupKey key(groups_, nullptr);
  const queue::DropUpload no_op{{key.value(), 1}, queue::upload_of(key.value(), 1)};
  groups_.submit(group_, {queue::ClientCommand(no_op)});
  key.close(callbacks_.guard([this](const Result<void>& committed) {
    if (!committed) return retry();
    stage_ = Stage::reading;
    advance();
  }));
}

bool RetainedScan::reserve(std::size_t bytes) {
  memory_.set(0);
  const MemoryBudget& budget = memory_.budget();
  if (!budget.admits(Pool::fetches) || budget.is_exhausted(Pool::output)) return false;
  memory_.move_to(Pool::fetches);
  memory_.set(bytes);
  return true;
}

void RetainedScan::read_page() {
  if (at_.end && !at_.has_begun) return first_pages_.empty() ? read_ahead() : take_first_page();
  const std::string& filter = filters_[at_.filter];
  if (!reserve(expected_page_bytes(filter))) return retry();
  groups_.ask(group_, queue_group::Browse{store_, at_.next, filter},
              callbacks_.guard(std::bind_front(&RetainedScan::on_page, this)));
}

void RetainedScan::read_ahead() {
  const std::size_t most = std::min(max_filters_read_ahead, filters_.size() - at_.filter);
  std::size_t count = 0, bytes = 0;
  for (; count < most && bytes < max_bytes_read_ahead; ++count)
    bytes += expected_page_bytes(filters_[at_.filter + count]);
  if (!reserve(bytes)) return retry();
  first_pages_.resize(count);
  unanswered_ = count;
  for (std::size_t i = 0; i < count; ++i)
    groups_.ask(group_, queue_group::Browse{store_, {}, filters_[at_.filter + i]},
                callbacks_.guard([this, i](Result<queue::BrowsedPage> page) {
                  first_pages_memory_.set(first_pages_memory_.bytes() + bytes_in(page));
                  first_pages_[i] = std::move(page);
                  if (--unanswered_ == 0) take_first_page();
                }));
}

void RetainedScan::take_first_page() {
  Result<queue::BrowsedPage> page = std::move(first_pages_.front());
  first_pages_.pop_front();
  first_pages_memory_.set(first_pages_memory_.bytes() - bytes_in(page));
  at_.has_begun = true;
  on_page(std::move(page));
}

// A store that has been deleted reads as empty.
void RetainedScan::on_page(Result<queue::BrowsedPage> page) {
  if (!page && page.error().code != ReplyCode::not_found) return retry();
  at_.has_begun = true;
  if (!page) {
    at_.end = at_.next;
    return hand_over();
  }
  at_.next = page->next;
  if (!at_.end) at_.end = page->end;
  for (queue::Delivery& message : page->messages)
    if (*message.offset < *at_.end) unread_.push_back(std::move(message));
  hand_over();
}

void RetainedScan::fetch_part() {
  const queue::Delivery& message = unread_.front();
  if (parts_.empty() && !reserve(size_with_parts(message))) return retry();
  groups_.ask(group_, queue_group::FetchPart{message.parts[parts_.size()].at},
              callbacks_.guard(std::bind_front(&RetainedScan::on_part, this)));
}

void RetainedScan::on_part(const Result<std::optional<Bytes>>& part) {
  if (!part) return retry();
  if (part->has_value()) {
    parts_.push_back(**part);
    return advance();
  }
  // The message was replaced or deleted meanwhile.
  parts_.clear();
  unread_.pop_front();
  hand_over();
}

// Stops at a large body that has not been fetched, so that at most one is in memory.
void RetainedScan::hand_over() {
  RetainedPage page{at_.filter};
  std::size_t bytes = 0;
  while (!unread_.empty() && unread_.front().parts.size() == parts_.size()) {
    page.messages.push_back(whole_content(unread_.front().content, parts_));
    bytes += page.messages.back().size();
    parts_.clear();
    unread_.pop_front();
  }
  if (unread_.empty() && at_.next >= *at_.end) at_ = Position{at_.filter + 1, {}, at_.end};
  page.is_last = at_.filter == filters_.size();
  memory_.set(bytes);
  memory_.move_to(Pool::output);
  time_limit_.cancel();
  std::exchange(done_, nullptr)(std::move(page));
}

}  // namespace warren::service
