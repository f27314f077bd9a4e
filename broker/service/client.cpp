#include "broker/service/client.h"

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <utility>
#include "broker/service/channel.h"
#include "broker/service/client_description.h"
#include "broker/service/stats/client_events.h"
#include "broker/service/stats/traffic.h"

namespace warren::service {

namespace {

// True if the client has long held messages that consumers on other nodes could take. One with
// exclusive or auto-delete queues does not count, because those would end with its connection.
bool blocks_queue(Client& client, BootTime now) {
  const ReactorContext& context = client.context();
  const std::optional<BootTime> since = client.work_budget().held_since();
  if (!since || now - *since < context.settings().synchronous_timeout ||
      context.definitions().may_route() || !client.exclusive_queues().empty())
    return false;
  const auto is_wanted_elsewhere = [&](const queue::Delivery& delivery) {
    const catalog::QueueInfo* queue = context.catalog().queue(delivery.queue);
    return !delivery.offset && queue != nullptr && queue->durable;
  };
  const auto keeps_its_queue = [&](const auto& tagged) {
    const catalog::QueueInfo* queue = context.catalog().queue(tagged.second.queue);
    return queue != nullptr && queue->auto_delete;
  };
  bool blocks = false;
  for (const Channel* channel : client.channels()) {
    const Subscriber& subscriber = channel->subscriber();
    if (std::ranges::any_of(subscriber.consumers().by_tag(), keeps_its_queue)) return false;
    blocks = blocks || std::ranges::any_of(subscriber.withheld(), is_wanted_elsewhere);
  }
  return blocks;
}

}  // namespace

Client::Client(std::shared_ptr<ReactorContext> context, std::uint64_t key, std::string name,
               ClientSink& sink, Kind kind)
    : context_(std::move(context)),
      key_(key),
      name_(std::move(name)),
      kind_(kind),
      sink_(sink),
      login_(*context_, key),
      work_budget_(
          *context_, [this] { end_turn(); }, [this] { go_on(); }),
      flow_control_(*context_, work_budget_),
      batch_(context_->groups(), work_budget_, context_->memory()),
      parts_(std::bind_front(&ClientSink::on_body, &sink), context_->memory()),
      exclusive_queues_(std::make_shared<ExclusiveQueues>(context_->definitions())),
      closes_(std::bind_front(&Client::end, this)) {
  context_->add(*this);
}

// There is no event here, because the sink can no longer describe the connection.
Client::~Client() {
  context_->remove(*this);
}

void Client::leave() {
  if (context_->find(key_) != nullptr) tell_connection(*this, Lifecycle::closed);
  context_->remove(*this);
}

Actor Client::actor() const {
  return actor_ ? *actor_ : Actor{login_.user().name, name_.substr(0, name_.find(" -> ")), name_};
}

std::size_t Client::consumers(QueueId queue) const {
  std::size_t count = context_->traffic().subscriptions().of_client(key_, queue);
  for (const Channel* channel : channels_)
    for (const auto& [tag, consumer] : channel->subscriber().consumers().by_tag())
      if (!queue || consumer.queue == queue) ++count;
  return count;
}

ClientDescription Client::describe(const ListingRequest& request) const {
  ClientDescription description;
  description.row.name = name_;
  description.row.user = login_.user().name;
  description.row.vhost = login_.vhost();
  sink_.describe(request, description);
  description.row.channels = description.channels.size();
  const auto name_streams = [this](auto& rows) {
    for (auto& row : rows)
      if (const catalog::QueueInfo* stream = context_->catalog().queue(row.stream))
        row.queue = stream->name;
  };
  name_streams(description.log_publishers);
  name_streams(description.log_subscriptions);
  return description;
}

void Client::count(metrics::ByteDirection way, std::uint64_t bytes) const {
  Traffic& traffic = context_->traffic();
  if (login_.has_entered() && context_->catalog().vhost_exists(login_.vhost()))
    traffic.vhost(login_.vhost())->bytes.add(way, traffic.now(), bytes);
}

// Iterates over a copy, because any channel may be closed meanwhile.
template <typename Each>
void Client::for_each_channel(Each each) {
  const boost::container::small_vector<Channel*, 16> all(channels_.begin(), channels_.end());
  for (Channel* channel : all)
    if (channel->is_open()) each(*channel);
}

void Client::end_turn() {
  batch_.flush();
  fetch_parts();
  sink_.on_turn_end();
}

// Rotates the channels, because the first one may use up the work budget.
void Client::go_on() {
  for_each_channel([](Channel& one) { one.go_on(); });
  if (!channels_.empty()) std::ranges::rotate(channels_, channels_.begin() + 1);
  work_budget_.touch();
}

void Client::await_routable() {
  if (std::exchange(awaits_route_, true)) return;
  if (work_budget_.may_route())
    context_->reactor().post(guard_.guard([this] { on_routable(); }));
  else
    context_->await_routable();
}

void Client::on_routable() {
  if (!std::exchange(awaits_route_, false)) return;
  if (work_budget_.holds_deliveries()) release_deliveries();
  go_on();
}

void Client::release_deliveries() {
  if (!work_budget_.may_route()) return await_routable();
  context_->apply_missed_closings();
  cancel_unreadable();
  work_budget_.release_deliveries();
}

void Client::on_publish_in_alarm() {
  flow_control_.on_publish_in_alarm(std::ranges::any_of(channels_, &Channel::has_unfinished_work));
}

void Client::on_sent(std::uint64_t bytes) {
  for_each_channel([bytes](Channel& one) { one.on_sent(bytes); });
  fetch_parts();
}

bool Client::on_tick(BootTime now) {
  if (const std::optional<Error> why = closing_ ? std::nullopt : login_.check_validity(now)) {
    end(*why);
    return false;
  }
  if (!closing_ && blocks_queue(*this, now)) {
    end({ReplyCode::internal_error,
         "this node cannot deliver messages, because it cannot reach the other nodes or cannot "
         "write to its disk: connect to another node"});
    return false;
  }
  if (const Milliseconds waited = pace_.on_tick(now); waited > Milliseconds(0))
    for_each_channel([waited](Channel& one) { one.subscriber().extend_ack_timeouts(waited); });
  for_each_channel([now](Channel& one) { one.on_tick(now); });
  // It may have been sent deliveries since it was blocked.
  if (flow_control_.is_alarmed()) on_publish_in_alarm();
  parts_.retry();
  fetch_parts();
  sink_.on_tick(now);
  return sink_.may_skip_ticks();
}

void Client::cancel_unreadable() {
  for_each_channel([](Channel& one) { one.subscriber().cancel_unreadable(); });
}

bool Client::wants_part() const {
  return !closing_ && parts_.wants_any() && sink_.wants_parts();
}

void Client::fetch_parts() {
  MemoryWaiters& waiters = context_->memory_waiters();
  while (!awaits_fetch_ && wants_part()) {
    if (waiters.admits(Pool::fetches)) {
      fetch_part();
      continue;
    }
    awaits_fetch_ = true;
    waiters.wait(Pool::fetches, guard_.guard([this] {
      awaits_fetch_ = false;
      if (wants_part()) fetch_part();
    }));
  }
}

void Client::fetch_part() {
  const OutgoingParts::Wanted wanted = parts_.next_wanted().value();
  context_->groups().ask(wanted.group, queue_group::FetchPart{wanted.part},
                         guard_.guard(std::bind_front(&Client::on_part, this, wanted.number)));
}

void Client::on_part(std::uint64_t number, const Result<std::optional<Bytes>>& bytes) {
  if (!bytes) return parts_.failed(number);
  // A partly sent message can only be aborted by ending the connection.
  if (!parts_.arrived(number, *bytes, body_room()))
    return end(
        {ReplyCode::internal_error,
         "a delivery cannot be completed, because the rest of its body is no longer available"});
  work_budget_.touch();
}

void Client::begin_close() {
  closing_ = true;
  login_.cancel();
  parts_.clear();
}

void Client::close(std::function<void()> done) {
  begin_close();
  exclusive_queues_->end(closes_.begin([] {}));
  closes_.when_none(std::move(done));
}

void hold_without_lease(Client& client) {
  WorkBudget& budget = client.work_budget();
  if (budget.may_route() || budget.holds_deliveries()) return;
  budget.hold_deliveries(client.context().reactor().now());
  client.await_routable();
}

}  // namespace warren::service
