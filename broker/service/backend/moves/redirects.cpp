#include "broker/service/backend/moves/redirects.h"

#include <algorithm>

namespace warren::service {

namespace {

queue::UploadId upload_named_by(const queue::ClientCommand& command) {
  const auto upload_of = [](const auto& one) -> queue::UploadId {
    if constexpr (requires { one.upload; })
      return one.upload;
    else
      return {};
  };
  return std::visit(upload_of, command);
}

// A session translates the ids of the messages that it holds. Any other id is valid only in the
// group that it was read from, and could name another message elsewhere.
bool may_follow_queue(const queue::ClientCommand& command) {
  if (const auto* settle = std::get_if<queue::Settle>(&command))
    return std::ranges::none_of(
        settle->messages, [](const queue::Held& held) { return held.checkout == CheckoutId(); });
  return std::holds_alternative<queue::Purge>(command) ||
         std::holds_alternative<queue::Seal>(command) ||
         std::holds_alternative<queue::PartCommand>(command);
}

}  // namespace

void Redirects::place(QueueId queue, GroupId former, GroupId group) {
  left_.insert(former);
  places_[queue] = group;
}

GroupId Redirects::group_of(QueueId queue, GroupId named) const {
  const auto found = was_left(named) ? places_.find(queue) : places_.end();
  return found == places_.end() ? named : found->second;
}

void Redirects::add_consumer(ConsumerNumber number, QueueId queue, std::uint64_t key) {
  if (consumers_.try_emplace(number, queue, key).second) by_key_[key].consumers.push_back(number);
}

void Redirects::forget_consumer(ConsumerNumber number) {
  if (const auto known = consumers_.extract(number))
    std::erase(by_key_[known.mapped().second].consumers, number);
}

QueueId Redirects::queue_of(ConsumerNumber number) const {
  const auto found = consumers_.find(number);
  return found == consumers_.end() ? QueueId() : found->second.first;
}

void Redirects::add_part(PartPlace from, PartPlace to, std::uint64_t key) {
  by_key_[key].parts.push_back(parts_.emplace(from, to));
}

std::vector<Redirects::PartPlace> Redirects::new_places_of(PartPlace part) const {
  std::vector<PartPlace> places;
  for (auto [at, end] = parts_.equal_range(part); at != end; ++at)
    places.push_back(at->second);
  return places;
}

void Redirects::forget_key(std::uint64_t key) {
  uploads_.erase(uploads_.lower_bound({queue::upload_of(key, 0), GroupId()}),
                 uploads_.lower_bound({queue::upload_of(key + 1, 0), GroupId()}));
  const auto known = by_key_.extract(key);
  if (!known) return;
  for (const ConsumerNumber number : known.mapped().consumers)
    consumers_.erase(number);
  for (const auto& part : known.mapped().parts)
    parts_.erase(part);
}

bool Redirects::concerns(GroupId named, const queue::ClientCommand& command) const {
  if (std::holds_alternative<queue::Part>(command)) return true;
  if (!uploads_.empty() && continues_upload(named, command)) return true;
  return was_left(named) &&
         changes_queue(command, [&](QueueId queue) { return group_of(queue, named) != named; });
}

bool Redirects::continues_upload(GroupId named, const queue::ClientCommand& command) const {
  const queue::UploadId upload = upload_named_by(command);
  return upload && uploads_.contains({upload, named});
}

std::optional<BootTime> Redirects::oldest_upload(QueueId queue) const {
  std::optional<BootTime> oldest;
  for (const auto& [key, upload] : uploads_)
    if (std::ranges::count(upload.queues, queue) > 0)
      oldest = std::min(oldest.value_or(never), upload.began);
  return oldest;
}

std::vector<std::pair<GroupId, Redirects::QueueList>> Redirects::split(const QueueList& queues,
                                                                       GroupId named) const {
  std::vector<std::pair<GroupId, QueueList>> groups;
  for (const QueueId queue : queues) {
    const GroupId group = group_of(queue, named);
    auto found = std::ranges::find(groups, group, &std::pair<GroupId, QueueList>::first);
    if (found == groups.end()) found = groups.emplace(found, group, QueueList());
    found->second.push_back(queue);
  }
  if (groups.empty()) groups.emplace_back(named, QueueList());
  return groups;
}

Redirects::Addressed Redirects::readdress(GroupId named, queue::ClientCommand command,
                                          BootTime now) {
  Addressed addressed;
  if (!concerns(named, command)) {
    addressed.emplace_back(named, std::move(command));
  } else if (auto* part = std::get_if<queue::Part>(&command)) {
    return readdress_part(named, std::move(*part), now);
  } else if (auto* publish = std::get_if<queue::Publish>(&command)) {
    return readdress_publish(named, std::move(*publish));
  } else if (const auto* drop = std::get_if<queue::DropUpload>(&command)) {
    const auto upload = uploads_.extract({drop->upload, named});
    for (const auto& [group, id] : upload.mapped().ids)
      addressed.emplace_back(group, queue::DropUpload{drop->origin, id});
  } else if (may_follow_queue(command)) {
    GroupId group = named;
    changes_queue(command, [&](QueueId queue) { return bool(group = group_of(queue, named)); });
    addressed.emplace_back(group, std::move(command));
  }
  return addressed;
}

// No switch happens while an upload for the queue is open, so its groups are chosen once.
Redirects::Addressed Redirects::readdress_part(GroupId named, queue::Part part, BootTime now) {
  Addressed addressed;
  if (part.queues.empty()) {
    addressed.emplace_back(named, std::move(part));
    return addressed;
  }
  const auto [at, is_new] = uploads_.try_emplace({part.upload, named});
  Upload& upload = at->second;
  if (is_new) {
    upload.began = now;
    upload.queues = part.queues;
    const std::uint64_t key = queue::channel_of(part.upload);
    for (const auto& [group, queues] : split(part.queues, named))
      upload.ids.emplace_back(group,
                              group == named ? part.upload : queue::upload_of(key, --last_upload_));
  }
  for (const auto& [group, id] : upload.ids)
    addressed.emplace_back(group, queue::Part{part.origin, id, part.octets});
  return addressed;
}

Redirects::Addressed Redirects::readdress_publish(GroupId named, queue::Publish publish) {
  const auto upload = uploads_.extract({publish.upload, named});
  Addressed addressed;
  for (auto& [group, queues] : split(std::exchange(publish.queues, {}), named)) {
    queue::Publish copy = publish;
    copy.queues = std::move(queues);
    if (upload)
      for (const auto& [with_parts, id] : upload.mapped().ids)
        if (with_parts == group) copy.upload = id;
    addressed.emplace_back(group, std::move(copy));
  }
  return addressed;
}

}  // namespace warren::service
