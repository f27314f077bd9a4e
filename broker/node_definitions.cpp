#include "broker/node_definitions.h"

#include <utility>

#include "broker/service/broker.h"

namespace warren {

namespace {

std::unexpected<Error> not_serving() {
  return fail(ReplyCode::internal_error, "this node does not serve yet");
}

}  // namespace

void NodeDefinitions::serve(std::shared_ptr<service::Broker> broker) {
  reactor_.post([this, broker = std::move(broker)] { broker_ = broker; });
}

void NodeDefinitions::define(catalog::Command command, Done<catalog::Outcome> done) {
  reactor_.post([this, command = std::move(command), done = std::move(done)]() mutable {
    if (!broker_ || !standing_.serving) return done(not_serving());
    broker_->definitions().define(std::move(command), std::move(done));
  });
}

template <typename Question>
void NodeDefinitions::ask(GroupId group, Question question, Done<typename Question::Answer> done) {
  reactor_.post([this, group, question = std::move(question), done = std::move(done)] {
    if (!broker_ || !standing_.serving) return done(not_serving());
    broker_->groups().ask(group, question, done);
  });
}

void NodeDefinitions::browse(GroupId group, QueueId queue, Ordinal from,
                             Done<queue::BrowsedPage> done) {
  ask(group, queue_group::Browse{queue, from}, std::move(done));
}

void NodeDefinitions::fetch(GroupId group, MessageId part, Done<std::optional<Bytes>> done) {
  ask(group, queue_group::FetchPart{part}, std::move(done));
}

void NodeDefinitions::offsets(GroupId group, QueueId queue, std::optional<queue::OffsetReset> reset,
                              Done<queue::ReaderOffsets> done) {
  ask(group, queue_group::Offsets{queue, std::move(reset)}, std::move(done));
}

}  // namespace warren
