#include "broker/protocols/mqtt/session/qos2_publisher.h"

#include <algorithm>
#include <utility>

#include "broker/service/channel.h"

namespace warren::mqtt {

Qos2Publisher::~Qos2Publisher() {
  for (const Pending& pending : unfinished_) {
    pending.transaction->roll_back();
    session_.inbound().refuse(*pending.step);
  }
}

service::Enlistment Qos2Publisher::begin(std::uint16_t packet_id) {
  unfinished_.push_back(
      {std::make_shared<service::NamedTransaction>(client_), session_.receive(packet_id)});
  return unfinished_.back().transaction->enlist_publish();
}

void Qos2Publisher::end() {
  const Pending pending = unfinished_.back();
  commit(pending, session_.inbound());
}

// Two transactions' worth, so that the next one fills while one is in flight.
bool Qos2Publisher::is_full() const {
  const std::size_t bytes = session_.inbound().bytes();
  return bytes >= 2 * service::shared_commit_bytes ||
         (bytes > 0 && client_.context().memory()->is_full(service::Pool::transactions));
}

void Qos2Publisher::acknowledge(service::Channel& channel, DeliveryTag tag, std::uint16_t packet_id,
                                std::function<void()> done) {
  const Pending pending{std::make_shared<service::NamedTransaction>(client_),
                        session_.deliver(packet_id, std::move(done))};
  channel.settle_in(*pending.transaction, {tag});
  commit(pending, session_.outbound());
}

// A result for a step that is not complete means that the transaction has failed on this node.
void Qos2Publisher::commit(const Pending& pending, Qos2Queue& steps) {
  const Qos2Queue::Step step = pending.step;
  pending.transaction->commit(
      guard_.guard([this, &steps, step](const service::CommitResult& result) {
        if (result.refusal == queue::TransactionRefusal::full)
          steps.refuse_over_limit(*step);
        else
          steps.refuse(*step);
        forget(*step);
      }),
      [&steps, step](service::GroupCommands commands, service::OnCommit on_commit) {
        steps.complete(*step, std::move(commands), std::move(on_commit));
      });
}

void Qos2Publisher::forget(const Qos2Step& step) {
  if (step.action != MqttAction::receive) return;
  const auto found = std::find_if(unfinished_.begin(), unfinished_.end(),
                                  [&](const Pending& one) { return one.step.get() == &step; });
  unfinished_.erase(found);
  if (unfinished_.empty()) unfinished_.shrink_to_fit();
}

}  // namespace warren::mqtt
