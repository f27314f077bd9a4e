#include "broker/node_definitions.h"

#include <utility>

namespace warren {

namespace {

std::unexpected<Error> not_serving() {
  return fail(ReplyCode::internal_error, "this node does not serve yet");
}

}  // namespace

void NodeDefinitions::define(catalog::Command command,
                             std::function<void(Result<catalog::Outcome>)> done) {
  if (!cluster_.serving()) return done(not_serving());
  reactor_.post([this, command = std::move(command), done = std::move(done)]() mutable {
    cluster_.door(0).define(std::move(command), std::move(done));
  });
}

void NodeDefinitions::serve(std::shared_ptr<service::Broker> broker) {
  reactor_.post([this, broker = std::move(broker)] { broker_ = broker; });
}

void NodeDefinitions::browse(GroupId group, QueueId queue, Ordinal from,
                             std::function<void(Result<queue::BrowsedPage>)> done) {
  if (!cluster_.serving()) return done(not_serving());
  reactor_.post([this, group, queue, from, done = std::move(done)]() mutable {
    cluster_.door(0).ask(group, queue_group::Browse{queue, from}, std::move(done));
  });
}

void NodeDefinitions::fetch(GroupId group, MessageId part,
                            std::function<void(Result<std::optional<Bytes>>)> done) {
  if (!cluster_.serving()) return done(not_serving());
  reactor_.post([this, group, part, done = std::move(done)]() mutable {
    cluster_.door(0).ask(group, queue_group::FetchPart{part}, std::move(done));
  });
}

void NodeDefinitions::offsets(GroupId group, QueueId queue, std::optional<queue::OffsetReset> reset,
                              std::function<void(Result<queue::ReaderOffsets>)> done) {
  if (!cluster_.serving()) return done(not_serving());
  reactor_.post([this, group, queue, reset = std::move(reset), done = std::move(done)]() mutable {
    cluster_.door(0).ask(group, queue_group::Offsets{queue, std::move(reset)}, std::move(done));
  });
}

}  // namespace warren
