#include "broker/protocols/stomp/acknowledgements.h"

#include <fmt/format.h>
#include <algorithm>

namespace warren::stomp {

void Acknowledgements::add_cumulative(std::string_view consumer_tag, DeliveryTag tag) {
  if (const auto found = unacked_.find(consumer_tag); found != unacked_.end())
    return found->second.push_back(tag);
  if (unacked_.size() >= prune_at_) {
    std::erase_if(unacked_, [](const auto& entry) { return entry.second.empty(); });
    prune_at_ = 2 * (unacked_.size() + channel_.subscriber().consumers().by_tag().size());
  }
  unacked_[std::string(consumer_tag)].push_back(tag);
}

Checked<DeliveryId> Acknowledgements::read_id(const Head& head) const {
  const std::string_view name = context_.output.version() == Version::v1_2 ? "id" : "message-id";
  const std::optional<std::string_view> text = head.find(name);
  if (!text)
    return reject("Missing header", fmt::format("{} needs the header '{}'.\n", head.command, name));
  // After a reconnect, an old id would otherwise name a different message.
  const std::optional<DeliveryId> id = parse_delivery_id(*text);
  if (!id || id->session != context_.session_id)
    return invalid_header(name, "the id of a message that was delivered on this connection");
  return *id;
}

queue::SettleKind Acknowledgements::kind_of(const Head& head) const {
  if (head.command == "ACK") return queue::SettleKind::ack;
  const bool requeues = head.flag("requeue").value_or(context_.settings.default_nack_requeue);
  return requeues ? queue::SettleKind::requeue_nack : queue::SettleKind::reject;
}

// Returns false, and takes nothing, unless the id names a recorded delivery.
template <typename Each>
bool Acknowledgements::take_covered(const DeliveryId& id, Each each) {
  const auto found = unacked_.find(id.consumer_tag);
  if (found == unacked_.end()) return false;
  Fifo<DeliveryTag>& tags = found->second;
  const DeliveryTag last(id.delivery_tag);
  if (!std::binary_search(tags.begin(), tags.end(), last)) return false;
  for (; !tags.empty() && tags.front() <= last; tags.pop_front())
    each(tags.front());
  return true;
}

Checked<void> Acknowledgements::settle(const Head& head) {
  const Checked<DeliveryId> id = read_id(head);
  if (!id) return std::unexpected(id.error());
  Result<void> result;
  const auto settle_one = [this, &result, kind = kind_of(head)](DeliveryTag tag) {
    if (result) result = channel_.subscriber().settle(tag, false, kind);
  };
  if (!take_covered(*id, settle_one)) settle_one(DeliveryTag(id->delivery_tag));
  return checked(result);
}

Checked<void> Acknowledgements::settle_in(service::NamedTransaction& transaction, const Head& head,
                                          DeliveryTags& taken) {
  const Checked<DeliveryId> id = read_id(head);
  if (!id) return std::unexpected(id.error());
  const queue::SettleKind kind = kind_of(head);
  const bool is_cumulative = take_covered(*id, [&](DeliveryTag tag) {
    channel_.settle_in(transaction, {tag, kind});
    taken[std::string(id->consumer_tag)].push_back(tag);
  });
  if (!is_cumulative) channel_.settle_in(transaction, {DeliveryTag(id->delivery_tag), kind});
  return {};
}

void Acknowledgements::restore(const DeliveryTags& taken) {
  for (const auto& [consumer_tag, tags] : taken) {
    Fifo<DeliveryTag>& all = unacked_[consumer_tag];
    for (auto tag = tags.rbegin(); tag != tags.rend(); ++tag)
      all.push_front(*tag);
    if (!std::is_sorted(all.begin(), all.end())) std::sort(all.begin(), all.end());
  }
}

}  // namespace warren::stomp
