#include "broker/protocols/amqp10/description.h"

#include <utility>

#include "broker/service/client.h"

namespace warren::amqp10 {

SessionDescription::SessionDescription(const service::Client& client,
                                       const service::ListingRequest& request,
                                       service::ClientDescription& connection,
                                       inspect::Amqp10Session row)
    : client_(client),
      request_(request),
      number_(row.channel_number),
      channel_(connection.channels.emplace_back()) {
  channel_.row.connection = client.name();
  channel_.row.number = row.channel_number;
  channel_.row.user = client.login().user().name;
  channel_.row.vhost = client.login().vhost();
  if (request.sessions_of == client.name())
    session_ = &connection.sessions.emplace_back(std::move(row));
}

void SessionDescription::add(inspect::IncomingLink link) {
  if (link.snd_settle_mode != "settled") channel_.row.confirm = true;
  channel_.row.messages_unconfirmed += link.unconfirmed_messages;
  if (session_ != nullptr) session_->incoming_links.push_back(std::move(link));
}

void SessionDescription::add(inspect::OutgoingLink link) {
  if (session_ != nullptr) session_->outgoing_links.push_back(std::move(link));
}

void SessionDescription::add(const service::Channel& channel) {
  service::ChannelDescription part = service::describe_channel(client_, channel, number_, request_);
  inspect::Channel& sum = channel_.row;
  sum.consumer_count += part.row.consumer_count;
  sum.messages_unacknowledged += part.row.messages_unacknowledged;
  sum.messages_uncommitted += part.row.messages_uncommitted;
  sum.acks_uncommitted += part.row.acks_uncommitted;
  sum.more.flow += part.row.more.flow;
  channel_.held_publishes += part.held_publishes;
  for (service::ConsumerDescription& consumer : part.consumers)
    channel_.consumers.push_back(std::move(consumer));
}

}  // namespace warren::amqp10
