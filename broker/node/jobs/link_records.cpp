#include "broker/node/jobs/link_records.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <optional>
#include <utility>

#include "broker/runtime/log.h"
#include "broker/runtime/spawn.h"
#include "broker/shovel/async_event.h"

namespace warren {

namespace {

constexpr Milliseconds first_cleanup_delay{1000}, longest_cleanup_delay{60'000};
// An upstream may have been shut down for good, and the record has its password.
constexpr std::chrono::days cleanup_abandoned_after{7};
// Each takes a channel. An attempt on an unreachable host can last a minute.
constexpr std::uint64_t max_cleanups_at_once = 128;
constexpr std::size_t max_record_reviews_per_poll = 256;

}  // namespace

void LinkRecords::follow(const catalog::ParameterBook& parameters) {
  using catalog::ParameterInfo;
  using federation::LinkRecord;
  parameters.for_each_change(parameters_, [&](const ParameterInfo* was, const ParameterInfo* is) {
    const ParameterInfo& changed = is != nullptr ? *is : *was;
    if (changed.component != catalog::internal_component ||
        !changed.name.starts_with(LinkRecord::prefix))
      return;
    std::optional<LinkRecord> record = is != nullptr ? LinkRecord::read(is->value) : std::nullopt;
    book_.erase(changed.name);
    if (record) book_.put(changed.name, *std::move(record));
    cleaned_.erase(changed.name);
    to_review_.insert(changed.name);
    on_link_changed(std::string_view(changed.name).substr(LinkRecord::prefix.size()));
  });
  parameters_ = parameters;
}

void LinkRecords::on_link_changed(std::string_view key) {
  for (std::string& name : book_.names_related_to(key))
    to_review_.insert(std::move(name));
}

void LinkRecords::review_all() {
  for (const auto& [name, record] : book_.records())
    to_review_.insert(name);
}

void LinkRecords::poll(const jobs::Slots& slots, const federation::LinkContext& context) {
  std::size_t left = max_record_reviews_per_poll;
  for (auto name = to_review_.begin(); name != to_review_.end() && left != 0; --left)
    name = review(*name, slots, context.cluster_name) ? to_review_.erase(name) : std::next(name);
  start_cleanups(context);
}

// Returns false while a write is needed, so that a failed one is repeated.
bool LinkRecords::review(const std::string& name, const jobs::Slots& slots,
                         const std::string& cluster_name) {
  using enum federation::RecordFate;
  const auto found = book_.records().find(name);
  const bool is_own =
      found != book_.records().end() && slots[jobs::slot_of(found->second.link_key)];
  federation::RecordFate fate = is_own ? book_.fate_of(found->second, links_, cluster_name) : keep;
  if (fate != clean_up) cleaned_.erase(name);
  if (cleaned_.contains(name)) fate = forget;
  if (fate == clean_up) {
    const BootTime now = reactor_.now();
    if (cleanups_.try_emplace(name, Cleanup{now, now}).second) queue_.emplace(now, name);
    return true;
  }
  if (const auto cleanup = cleanups_.extract(name)) queue_.erase({cleanup.mapped().due, name});
  if (fate == forget) writer_.erase(name);
  if (fate == refresh) {
    const auto current = book_.record_for(links_.at(found->second.link_key), cluster_name);
    const auto* stored = parameters_.find({"", catalog::internal_component, name});
    writer_.write(name, catalog::PutParameter{"", catalog::internal_component, name, current.text(),
                                              stored->value});
  }
  return fate == keep;
}

void LinkRecords::start_cleanups(const federation::LinkContext& context) {
  auto next = queue_.begin();
  while (next != queue_.end() && next->first <= reactor_.now() &&
         attempts_under_way_ < max_cleanups_at_once) {
    const std::string name = next->second;
    if (to_review_.contains(name)) {
      ++next;
      continue;
    }
    next = queue_.erase(next);
    ++attempts_under_way_;
    cleanups_.at(name).attempt = ++last_attempt_;
    federation::LinkContext own = context;
    own.record = book_.records().at(name);
    runtime::spawn(reactor_, "federation cleanup",
                   run_cleanup(weak_from_this(), name, last_attempt_, std::move(own)));
  }
}

boost::asio::awaitable<void> LinkRecords::run_cleanup(std::weak_ptr<LinkRecords> weak,
                                                      std::string name, std::uint64_t attempt,
                                                      federation::LinkContext context) {
  const auto is_wanted = [weak, name, attempt] {
    const auto self = weak.lock();
    return self && self->is_current(name, attempt) && !self->to_review_.contains(name);
  };
  const shovel::Outcome<> outcome = co_await federation::clean_up_exchange_link(context, is_wanted);
  const auto self = weak.lock();
  if (!self) co_return;
  --self->attempts_under_way_;
  if (self->is_current(name, attempt)) self->on_attempt_ended(context.record, name, outcome);
}

bool LinkRecords::is_current(const std::string& name, std::uint64_t attempt) const {
  const auto found = cleanups_.find(name);
  return found != cleanups_.end() && found->second.attempt == attempt;
}

void LinkRecords::on_attempt_ended(const federation::LinkRecord& record, const std::string& name,
                                   const shovel::Outcome<>& outcome) {
  Cleanup& cleanup = cleanups_.at(name);
  const std::string subject = fmt::format("the queue '{}' at upstream '{}' of vhost '{}'",
                                          record.queue, record.upstream_name, record.vhost);
  if (outcome) {
    runtime::log_info("{} is deleted, because no federation link uses it", subject);
  } else if (reactor_.now() >= cleanup.began + cleanup_abandoned_after) {
    runtime::log_warning("giving up on deleting {}. If it still exists, delete it there: {}",
                         subject, outcome.error());
  } else {
    if (cleanup.delay == Milliseconds(0))
      runtime::log_warning("no federation link uses {}. Deleting it failed, and is retried: {}",
                           subject, outcome.error());
    // The first attempt may come before the upstream has noticed the end of the link.
    if (cleanup.delay != Milliseconds(0)) store_error(name, outcome.error());
    cleanup.delay = std::clamp(cleanup.delay * 2, first_cleanup_delay, longest_cleanup_delay);
    cleanup.due = reactor_.now() + cleanup.delay;
    cleanup.attempt = 0;
    queue_.emplace(cleanup.due, name);
    return;
  }
  cleanups_.erase(name);
  cleaned_.insert(name);
  to_review_.insert(name);
}

// Every node can then report it.
void LinkRecords::store_error(const std::string& name, const std::string& error) {
  const auto* stored = parameters_.find({"", catalog::internal_component, name});
  auto record = stored != nullptr ? federation::LinkRecord::read(stored->value) : std::nullopt;
  if (!record || std::exchange(record->cleanup_error, error) == error) return;
  writer_.write(name, catalog::PutParameter{"", catalog::internal_component, name, record->text(),
                                            stored->value});
}

boost::asio::awaitable<shovel::Outcome<>> LinkRecords::save(std::weak_ptr<LinkRecords> weak,
                                                            federation::LinkRecord record) {
  struct Wait {
    shovel::AsyncEvent event;
    std::optional<Result<void>> result;
  };
  // The writer always answers, but not after the node has stopped.
  constexpr Milliseconds check_period{250};
  const std::string name = record.name();
  const auto executor = co_await boost::asio::this_coro::executor;
  const auto wait = std::make_shared<Wait>(shovel::AsyncEvent(executor));
  bool is_sent = false;
  while (!wait->result) {
    auto self = weak.lock();
    if (!self) co_return shovel::fault("this node is stopping");
    const auto replaced = self->book_.names_replaced_by(record);
    for (const std::string& other : replaced)
      self->writer_.erase(other);
    // A write that is in flight may be the deletion of an earlier record of this link.
    if (!is_sent && replaced.empty() && !self->writer_.is_writing(name)) {
      const auto catalog = self->writer_.catalog();
      const auto* stored = catalog->parameters().find({"", catalog::internal_component, name});
      if (stored != nullptr && stored->value == record.text()) co_return shovel::Outcome<>();
      is_sent = true;
      self->writer_.write(
          name, catalog::PutParameter{"", catalog::internal_component, name, record.text()},
          [wait](Result<void> result) {
            wait->result = std::move(result);
            wait->event.notify();
          });
    }
    self.reset();
    co_await wait->event.wait(shovel::Clock::now() + check_period);
  }
  if (*wait->result) co_return shovel::Outcome<>();
  co_return shovel::fault("the link's record was not saved: {}", wait->result->error().text);
}

}  // namespace warren
