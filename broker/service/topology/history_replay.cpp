#include "broker/service/topology/history_replay.h"

#include <algorithm>
#include <utility>

#include "broker/routing/hash.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/message.h"
#include "broker/service/publish/message_headers.h"

namespace warren::service {

namespace {

// Origin::tag.
constexpr std::uint64_t part_tag = 3;
constexpr std::uint64_t hold_tag = 1;
constexpr std::uint64_t publish_tag = 2;

Error no_leader() {
  return {ReplyCode::internal_error,
          "timed out while copying the exchange's history to the bound queue"};
}

Error gap_in_replay() {
  return {ReplyCode::internal_error,
          "new messages replaced a part of the exchange's history while it was copied to the bound "
          "queue: unbind, and bind again"};
}

// A full or deleted queue counts as decided, because it was offered the message.
bool is_decided(queue::OutcomeCode code) {
  return code == queue::OutcomeCode::ok || code == queue::OutcomeCode::rejected ||
         code == queue::OutcomeCode::queue_gone;
}

void submit(Groups& groups, GroupId group, queue::ClientCommand command) {
  std::vector<queue::ClientCommand> commands;
  commands.push_back(std::move(command));
  groups.submit(group, std::move(commands));
}

amqp::PropertyScan scan_of(const queue::Content& content) {
  return amqp::scan_properties(content.properties).value_or(amqp::PropertyScan());
}

}  // namespace

HistoryReplay::HistoryReplay(Groups& groups, Definitions& definitions, Source source,
                             Destination destination, std::function<void()> progress, Done done)
    : groups_(groups),
      definitions_(definitions),
      source_(source),
      destination_(std::move(destination)),
      progress_(std::move(progress)),
      done_(std::move(done)),
      key_(groups, this) {}

// Messages that a node routed before it knew of the binding must be replayed too, so wait until
// they are in the history.
void HistoryReplay::start() {
  groups_.when_all_decided(source_.group, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->hold();
  });
}

// The hold goes through the log, so the replica that answers the following read has applied it, and
// with it everything confirmed before the bind. A partitioned leader has not. From then on no
// message to be replayed is dropped. Closing the channel releases the hold.
void HistoryReplay::hold() {
  progress_();
  submit(groups_, source_.group,
         queue::Hold{{key_.value(), hold_tag}, upload(), source_.queue, {}});
}

void HistoryReplay::on_held(queue::Outcome outcome) {
  if (outcome.code == queue::OutcomeCode::ok) {
    end_ = Ordinal(outcome.value);
    next_ = Ordinal(outcome.value - std::min(outcome.value, source_.messages));
  }
  read_page();
}

void HistoryReplay::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  const std::shared_ptr<HistoryReplay> self = shared_from_this();
  for (const queue::CommandOutcome& told : outcomes) {
    const bool decided = is_decided(told.outcome.code);
    failed_ |= !decided;
    if (told.origin.tag == publish_tag) --undecided_;
    if (told.origin.tag == hold_tag && decided) on_held(told.outcome);
  }
  end_if_decided();
}

void HistoryReplay::read_page() {
  groups_.ask(source_.group, queue_group::Browse{source_.queue, next_},
              [weak = weak_from_this()](Result<queue::BrowsedPage> page) {
                if (const auto self = weak.lock()) self->on_page(std::move(page));
              });
}

// Not found means that the exchange, and with it the binding, was deleted meanwhile.
void HistoryReplay::on_page(Result<queue::BrowsedPage> page) {
  if (!done_) return;
  if (!page && page.error().code != ReplyCode::not_found) return end(std::unexpected(page.error()));
  progress_();
  if (!page) {
    end_ = next_;
    return give();
  }
  if (!end_) end_ = page->end;
  if (next_ < (page->messages.empty() ? page->next : *page->messages.front().offset)) note_missed();
  next_ = page->next;
  for (queue::Delivery& delivery : page->messages)
    if (*delivery.offset < *end_) page_.push_back(std::move(delivery));
  give();
}

std::function<void()> HistoryReplay::go_on() {
  return [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->give();
  };
}

// Publishes as far as the destinations accept. At most one page is buffered.
void HistoryReplay::give() {
  if (!done_) return;
  while (!page_.empty()) {
    if (!definitions_.may_route()) return definitions_.when_routable(go_on());
    if (!std::exchange(addressed_, true)) address();
    for (const Target& target : targets_)
      if (!groups_.writable(target.group)) return groups_.when_writable(target.group, go_on());
    if (!targets_.empty() && parts_ < page_.front().parts.size()) return fetch_part();
    publish();
  }
  if (next_ < *end_) return read_page();
  all_given_ = true;
  end_if_decided();
}

// Uses the message as it was published: a destination exchange routes it by its original key.
void HistoryReplay::address() {
  const queue::Delivery& delivery = page_.front();
  const std::shared_ptr<const catalog::Snapshot> catalog = definitions_.catalog();
  std::vector<QueueId> queues;
  if (destination_.kind == catalog::DestinationKind::queue) {
    const catalog::QueueInfo* queue = catalog->queue(destination_.vhost, destination_.name);
    if (queue != nullptr) queues.push_back(queue->id);
  } else {
    const amqp::PropertyScan scan = scan_of(delivery.content);
    const MessageHeaders headers(scan);
    const auto copies = extra_routing_keys(scan);
    routing::Message message;
    message.routing_key = delivery.content.routing_key;
    message.headers = &headers;
    if (copies) message.copies = *copies;
    message.from_broker = true;
    message.node = definitions_.self();
    message.random = routing::hash_mix(delivery.offset->value, source_.queue.value);
    (void)catalog->route(destination_.vhost, destination_.name, message, queues);
  }
  catalog::apply_subscription_filters(
      *catalog, {delivery.content.properties, delivery.content.native, runtime::wall_ms_now()},
      queues);
  targets_.clear();
  for (QueueId id : queues) {
    const catalog::QueueInfo* queue = catalog->queue(id);
    if (queue == nullptr) continue;
    auto target = std::ranges::find(targets_, queue->group, &Target::group);
    if (target == targets_.end()) target = targets_.insert(target, Target{queue->group, {}});
    target->queues.push_back(id);
  }
  ++upload_;
}

// --- Large bodies, one part at a time.

void HistoryReplay::fetch_part() {
  groups_.ask(source_.group, queue_group::FetchPart{page_.front().parts[parts_].at},
              [weak = weak_from_this()](const Result<std::optional<Bytes>>& octets) {
                if (const auto self = weak.lock()) self->on_part(octets);
              });
}

// A missing part means that newer messages have pushed this one out of the history.
void HistoryReplay::on_part(const Result<std::optional<Bytes>>& octets) {
  if (!done_) return;
  if (!octets) return end(std::unexpected(octets.error()));
  if (!*octets) {
    for (const Target& target : targets_)
      submit(groups_, target.group, queue::DropUpload{{key_.value(), part_tag}, upload()});
    note_missed();
    next_message();
    return give();
  }
  const Bytes& part = **octets;
  ++parts_;
  octets_ += part.size();
  for (const Target& target : targets_)
    submit(groups_, target.group,
           queue::Part{{key_.value(), part_tag},
                       upload(),
                       {part.owner(), {}, {}, {}, part.view()},
                       target.queues});
  give();
}

void HistoryReplay::publish() {
  const queue::Content& content = page_.front().content;
  const amqp::PropertyScan scan = scan_of(content);
  queue::Publish command;
  command.origin = {key_.value(), publish_tag};
  command.content = content;
  command.duplicate = duplicate_key_of(scan);
  command.persistent = scan.persistent();
  command.priority = scan.priority.value_or(0);
  command.ttl_ms = ttl_of(scan).value_or(std::nullopt);
  if (octets_ > 0) {
    command.upload = upload();
    command.upload_octets = octets_;
  }
  for (const Target& target : targets_) {
    command.queues = target.queues;
    ++undecided_;
    submit(groups_, target.group, command);
  }
  ++given_;
  next_message();
}

void HistoryReplay::next_message() {
  page_.pop_front();
  addressed_ = false;
  parts_ = 0;
  octets_ = 0;
}

// The hold has reached a limit. Before the first message, that only has the effect of a later bind.
void HistoryReplay::note_missed() {
  has_gap_ |= given_ > 0;
}

void HistoryReplay::end_if_decided() {
  if (failed_)
    end(std::unexpected(no_leader()));
  else if (all_given_ && undecided_ == 0)
    end(has_gap_ ? std::unexpected(gap_in_replay()) : Result<std::uint64_t>(given_));
}

void HistoryReplay::end(Result<std::uint64_t> result) {
  if (done_) std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace warren::service
