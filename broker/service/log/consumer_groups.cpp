#include "broker/service/log/consumer_groups.h"

#include <utility>

#include "broker/service/log/consumer_channel.h"

namespace warren::service {

void activate_consumer_group(ReactorContext& context, QueueId stream, std::string name,
                             Done<bool> done) {
  send_consumer_command(context,
                        {queue_group::ConsumerCommand::Action::activate, stream, std::move(name)},
                        [done = std::move(done)](const Result<ConsumerChannel::Value>& value) {
                          if (!value) return done(std::unexpected(value.error()));
                          done(value->has_value());
                        });
}

}  // namespace warren::service
