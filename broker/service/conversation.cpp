#include "broker/service/conversation.h"

#include <cstddef>
#include <memory>
#include <set>
#include <utility>

#include "broker/service/client_events.h"
#include "broker/service/traffic.h"

namespace warren::service {

namespace {

std::unexpected<Error> not_transactional() {
  return fail(ReplyCode::precondition_failed, "channel is not transactional");
}

void count(Client& client, metrics::Churn what) {
  if (client.login().is_connection()) client.broker().traffic().count(what);
}

// Each goes unless somebody else consumes from it.
void delete_abandoned(Definitions& definitions, const std::set<QueueId>& queues,
                      const std::function<void()>& done) {
  auto left = std::make_shared<std::size_t>(1);
  auto one_done = [left, done](const Result<std::uint64_t>&) {
    if (--*left == 0) done();
  };
  for (QueueId queue : queues) {
    if (definitions.catalog()->queue(queue) == nullptr) continue;
    ++*left;
    definitions.delete_queue(queue, true, false, one_done);
  }
  one_done(0);
}

}  // namespace

Conversation::Conversation(Client& client, ChannelNumber number, const Sinks& sinks)
    : client_(client),
      books_(client.broker(), client.login().vhost()),
      order_(client, number, client.broker().groups().open(this), sinks.conversation, books_),
      sender_(client, order_, sinks.publishes),
      settler_(client, order_),
      transactor_(client, order_, sender_, settler_),
      deliverer_(client, order_, consumers_, settler_, sinks.deliveries),
      publisher_(client, order_, sender_, transactor_, replies_),
      subscriber_(client, order_, {consumers_, replies_, deliverer_, settler_, transactor_},
                  sinks.deliveries),
      definer_(client, order_, subscriber_) {
  client.add(*this);
  count(client, metrics::Churn::channel_created);
  tell_channel(client, number, Life::begins);
}

Conversation::~Conversation() {
  CHECK(!is_open(), "conversation {} was not closed", order_.number().value);
}

// An earlier publish that waits for a route is no part of the transaction.
Result<void> Conversation::begin_transactions(const Then<>& then) {
  return publisher_.after_routed("tx.select", [this, then] {
    transactor_.select();
    then();
    return Result<void>();
  });
}

Result<void> Conversation::commit(const Then<>& then) {
  if (!is_transactional()) return not_transactional();
  return publisher_.after_routed("tx.commit", [this, then] {
    transactor_.commit(then);
    return Result<void>();
  });
}

Result<void> Conversation::roll_back() {
  if (!is_transactional()) return not_transactional();
  publisher_.drop_waiting();
  transactor_.roll_back();
  return {};
}

bool Conversation::is_done() const {
  return !is_busy() && publisher_.waiting() == 0 && !deliverer_.sends_body();
}

bool Conversation::holds_messages() const {
  return settler_.unacked().size() > 0 || !transactor_.settled().empty() ||
         !deliverer_.withheld().empty() || !consumers_.by_tag().empty();
}

void Conversation::abandon() {
  order_.abandon();
  publisher_.drop_waiting();
}

// Settles go first, then the key closes, then auto-delete queues go.
void Conversation::close(bool output_arrives, std::function<void()> done) {
  CHECK(is_open(), "conversation {} is closed twice", order_.number().value);
  order_.close();
  books_.close();
  count(client_, metrics::Churn::channel_closed);
  client_.remove(*this);
  definer_.close();
  publisher_.close();
  sender_.close();
  transactor_.close();
  settler_.close(output_arrives);
  deliverer_.close();
  client_.batch().flush();
  std::set<QueueId> abandoned = subscriber_.close();
  tell_channel(client_, order_.number(), Life::ends);
  const Broker& broker = client_.broker();
  broker.groups().close(order_.key(),
                        [&definitions = broker.definitions(), queues = std::move(abandoned),
                         done = std::move(done)] { delete_abandoned(definitions, queues, done); });
}

void Conversation::rest() {
  publisher_.rest();
  sender_.rest();
  deliverer_.rest();
  settler_.rest();
}

void Conversation::go_on() {
  deliverer_.deliver_withheld();
  publisher_.route_waiting();
}

void Conversation::on_sent(std::uint64_t octets) {
  settler_.on_sent(octets);
  deliverer_.deliver_withheld();
}

void Conversation::on_tick(BootTime now) {
  order_.on_tick(now);
  subscriber_.check_acks(now);
  if (!is_open()) return;
  deliverer_.on_tick(now);
  settler_.on_tick();
  publisher_.on_tick(now);
}

void Conversation::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const queue::CommandOutcome& decided : outcomes)
    if (is_open()) on_outcome(decided);
  order_.run_if_decided();
}

void Conversation::on_outcome(const queue::CommandOutcome& decided) {
  const std::uint64_t number = number_of(decided.origin);
  const queue::OutcomeCode code = decided.outcome.code;
  switch (purpose_of(decided.origin)) {
    case Purpose::none:
      return;
    case Purpose::publish:
      return sender_.on_published(number, code);
    case Purpose::part:
      return sender_.on_part_decided(number);
    case Purpose::returned:
      return settler_.on_returned(GroupId(static_cast<std::uint32_t>(number)));
    case Purpose::purge:
      return definer_.on_purged(decided.outcome);
    case Purpose::transaction:
      return transactor_.on_outcome(number, code);
    case Purpose::hold:
      return deliverer_.on_hold(static_cast<std::uint32_t>(number), code);
  }
}

void Conversation::on_deliveries(std::vector<queue::Delivery> deliveries) {
  deliverer_.take(deliveries);
}

void Conversation::on_consumer_cancelled(ConsumerNumber consumer) {
  subscriber_.on_cancelled(consumer);
}

void Conversation::on_holdings_refused(QueueId queue, std::span<const queue::Held> refused) {
  settler_.unacked().refuse(queue, refused);
}

bool Conversation::on_reply(std::uint64_t secret, const queue::Content* content) {
  return replies_.takes(secret) &&
         (content == nullptr || deliverer_.take_reply(replies_.tag(), *content));
}

void Conversation::on_incarnation_lost() {
  if (client_.exclusive_queues().empty()) return subscriber_.cancel_replies();
  client_.end({ReplyCode::connection_forced,
               "this node was declared dead by its cluster: exclusive queues are gone"});
}

}  // namespace warren::service
