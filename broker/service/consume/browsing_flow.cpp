#include "broker/service/consume/browsing_flow.h"

#include <cstddef>
#include <utility>
#include <vector>

namespace warren::service {

namespace {

// Reserved for each page in flight, which bounds how many a node reads at once.
constexpr std::size_t browsed_page_bytes = 512u << 10;

}  // namespace

BrowsingFlow::BrowsingFlow(const Context& context, std::string filter,
                           std::function<void()> on_queue_gone)
    : CreditFlow(context),
      reader_{.number = context.consumer, .filter = std::move(filter)},
      on_queue_gone_(std::move(on_queue_gone)),
      fetch_memory_(context.memory, Pool::fetches) {}

void BrowsingFlow::supply() {
  if (room() == 0 || holds_messages() || fetch_memory_.bytes() > 0 || paused_at_ == drains())
    return;
  if (!context().sink.has_room() || context().memory->is_full(Pool::fetches)) return;
  fetch_memory_.set(browsed_page_bytes);
  context().groups.ask(context().group, queue_group::Browse{context().queue, next_, {}, true},
                       callbacks().guard(std::bind_front(&BrowsingFlow::on_page, this, drains())));
}

// A drain that seeks the end gets its status from the pages.
void BrowsingFlow::ask_status() {
  if (!seeks_end()) on_status(drains(), {});
}

void BrowsingFlow::on_page(std::uint64_t drain, Result<queue::BrowsedPage> page) {
  fetch_memory_.set(0);
  if (!page && page.error().code == ReplyCode::not_found) {
    const auto on_queue_gone = on_queue_gone_;  // the call may destroy this flow
    return on_queue_gone();
  }
  const bool at_end = page && page->next >= page->end;
  if (!page || at_end) paused_at_ = drain;
  if (!page) return;
  // The end lies in the lowest priority level, even an empty one, so new messages may precede it.
  if (!at_end)
    next_ = page->next;
  else if (!page->messages.empty())
    next_ = page->messages.back().offset->next();
  const Stamp now(context().scheduler.wall_ms());
  std::vector<queue::Delivery> admitted;
  for (queue::Delivery& message : page->messages) {
    if (message.held.checkout != CheckoutId()) continue;
    if (!filters_.match(reader_, message.content, now)) continue;
    message.consumer = context().consumer;
    if (admit(message)) admitted.push_back(std::move(message));
  }
  on_status(drain, {.at_end = at_end});
  if (context().memory->is_full(Pool::output)) rewind();
  context().sink.send(std::move(admitted));
}

// Parked copies take memory and become stale. They are read again when there is credit.
void BrowsingFlow::rewind() {
  const std::optional<Ordinal> first = drop_parked();
  if (!first) return;
  next_ = *first;
  paused_at_.reset();
}

void BrowsingFlow::on_tick() {
  rewind();
  paused_at_.reset();
  if (room() > 0) wake();
}

}  // namespace warren::service
