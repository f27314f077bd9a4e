#include "broker/peers/reply_codec.h"

#include <memory>

namespace warren::peers {

proto::DirectReplies encode_replies(const std::vector<DirectReply>& replies) {
  proto::DirectReplies message;
  for (const DirectReply& reply : replies) {
    proto::DirectReply& wire = *message.add_reply();
    wire.set_incarnation(reply.to.life.incarnation.value);
    wire.set_channel(reply.to.channel);
    wire.set_secret(reply.to.secret);
    wire.set_asks(!reply.content);
    if (!reply.content) continue;
    wire.set_routing_key(std::string(reply.content->routing_key));
    wire.set_properties(std::string(reply.content->properties));
    wire.set_body(std::string(reply.content->body));
    if (!reply.content->native.empty()) wire.set_native(std::string(reply.content->native));
  }
  return message;
}

std::vector<DirectReply> decode_replies(const proto::DirectReplies& message) {
  // gRPC's own copy ends with the call.
  auto kept = std::make_shared<const proto::DirectReplies>(message);
  std::vector<DirectReply> replies;
  replies.reserve(static_cast<std::size_t>(kept->reply_size()));
  for (const proto::DirectReply& wire : kept->reply()) {
    DirectReply& reply = replies.emplace_back();
    reply.to = {{NodeId(), Incarnation(wire.incarnation())}, wire.channel(), wire.secret()};
    if (wire.asks()) continue;
    reply.content = queue::Content{kept, {}, wire.routing_key(), wire.properties(), wire.body()};
    reply.content->native = wire.native();
  }
  return replies;
}

proto::DirectRepliesTaken encode_statuses(const std::vector<ReplyStatus>& statuses,
                                          const std::vector<bool>& is_question) {
  proto::DirectRepliesTaken message;
  for (std::size_t i = 0; i < statuses.size(); ++i)
    message.add_taken(statuses[i] == ReplyStatus::taken ||
                      (statuses[i] == ReplyStatus::busy && is_question.at(i)));
  for (ReplyStatus status : statuses)
    message.add_taken(status == ReplyStatus::busy);
  return message;
}

std::vector<ReplyStatus> decode_statuses(const proto::DirectRepliesTaken& message,
                                         std::size_t count) {
  const std::vector<bool> flags(message.taken().begin(), message.taken().end());
  if (flags.size() < count) return {};
  std::vector<ReplyStatus> statuses(count, ReplyStatus::refused);
  for (std::size_t i = 0; i < count; ++i) {
    if (flags[i]) statuses[i] = ReplyStatus::taken;
    if (count + i < flags.size() && flags[count + i]) statuses[i] = ReplyStatus::busy;
  }
  return statuses;
}

}  // namespace warren::peers
