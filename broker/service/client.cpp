#include "broker/service/client.h"

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <utility>
#include "broker/service/conversation.h"
#include "broker/service/traffic.h"

namespace warren::service {

Client::Client(std::shared_ptr<Broker> broker, std::uint64_t key, std::string name,
               ClientSink& sink)
    : broker_(std::move(broker)),
      key_(key),
      name_(std::move(name)),
      sink_(sink),
      login_(*broker_, key),
      turn_(
          *broker_, [this] { end_turn(); }, [this] { go_on(); }),
      intake_(*broker_, turn_),
      batch_(broker_->groups(), turn_),
      parts_(std::bind_front(&ClientSink::on_body, &sink)),
      exclusive_queues_(std::make_shared<ExclusiveQueues>(broker_->definitions())) {
  broker_->add(*this);
}

Client::~Client() {
  leave();
}

std::size_t Client::consumers(QueueId queue) const {
  std::size_t count = 0;
  for (const Conversation* conversation : conversations_)
    for (const auto& [tag, consumer] : conversation->subscriber().consumers().by_tag())
      if (!queue || consumer.queue == queue) ++count;
  return count;
}

void Client::count(metrics::Octets way, std::uint64_t octets) const {
  Traffic& traffic = broker_->traffic();
  if (login_.has_entered() && broker_->catalog().vhost_exists(login_.vhost()))
    traffic.vhost(login_.vhost())->octets.add(way, traffic.now(), octets);
}

// Over a copy: any of them may be closed meanwhile.
template <typename Each>
void Client::for_each_conversation(Each each) {
  const boost::container::small_vector<Conversation*, 16> all(conversations_.begin(),
                                                              conversations_.end());
  for (Conversation* conversation : all)
    if (conversation->is_open()) each(*conversation);
}

void Client::end_turn() {
  batch_.flush();
  fetch_parts();
  sink_.on_turn_end();
}

// Another conversation is the first each time, for the first may use the turn up.
void Client::go_on() {
  for_each_conversation([](Conversation& one) { one.go_on(); });
  if (!conversations_.empty()) std::ranges::rotate(conversations_, conversations_.begin() + 1);
  turn_.touch();
}

void Client::await_routable() {
  if (std::exchange(awaits_route_, true)) return;
  auto resume = life_.guard([this] {
    awaits_route_ = false;
    go_on();
  });
  if (turn_.may_route())
    broker_->reactor().post(std::move(resume));
  else
    broker_->definitions().when_routable(std::move(resume));
}

void Client::on_sent(std::uint64_t octets) {
  for_each_conversation([octets](Conversation& one) { one.on_sent(octets); });
  fetch_parts();
}

void Client::on_tick(BootTime now) {
  if (const std::optional<Error> why = closing_ ? std::nullopt : login_.lapse()) return end(*why);
  for_each_conversation([now](Conversation& one) { one.on_tick(now); });
  parts_.retry();
  fetch_parts();
  sink_.on_tick(now);
}

Result<void> Client::renew(const std::string& secret, Address from) {
  if (auto renewed = login_.renew(secret, from); !renewed) return renewed;
  for_each_conversation([](Conversation& one) { one.subscriber().cancel_unreadable(); });
  return {};
}

void Client::fetch_parts() {
  while (!closing_ && sink_.wants_parts()) {
    const auto wanted = parts_.next_wanted();
    if (!wanted) return;
    broker_->groups().ask(wanted->group, queue_group::FetchPart{wanted->part},
                          life_.guard(std::bind_front(&Client::on_part, this, wanted->number)));
  }
}

void Client::on_part(std::uint64_t number, const Result<std::optional<Bytes>>& octets) {
  if (!octets) return parts_.failed(number);
  // A message that was begun cannot be ended in any other way.
  if (!parts_.arrived(number, *octets))
    return end({ReplyCode::internal_error, "the rest of a message that is being sent is gone"});
  turn_.touch();
}

void Client::begin_close() {
  closing_ = true;
  parts_.clear();
}

void Client::close(std::function<void()> done) {
  begin_close();
  exclusive_queues_->end(life_.guard(std::move(done)));
}

}  // namespace warren::service
