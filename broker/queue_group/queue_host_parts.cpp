// Contents of entries that are asked for: of messages on their way out, and parts of large bodies.
#include <algorithm>
#include <utility>

#include "broker/queue_group/queue_host_stream.h"

namespace warren::replica {

// From the cache, or on its way: to_read_ is due then.
std::shared_ptr<QueueHost::Wanted> QueueHost::want(EntryIndex entry) {
  if (auto cached = cache_.find(entry))
    return std::make_shared<Wanted>(Wanted{true, std::move(cached)});
  auto& wanted = wanted_[entry];
  if (!wanted) {
    wanted = std::make_shared<Wanted>();
    to_read_.push_back(entry);
  }
  return wanted;
}

// Large parts would drive everything else out of the cache, and are asked for once as a rule. Small
// ones have neighbours, whose turn comes.
void QueueHost::remember(EntryIndex entry, const std::shared_ptr<const EntryContents>& contents,
                         CameFrom from) {
  if (!contents->only_parts || contents->bytes <= joined_octets * contents->messages.size())
    cache_.put(entry, contents, from);
}

// Whoever holds the message may settle it while it is on its way to him: the octets are given as
// long as they are stored, named or not.
void QueueHost::serve_part(const WaitingRequest& waiting, const PartRequest& request) {
  auto wanted = request.part.entry <= state_.applied()
                    ? want(request.part.entry)
                    : std::make_shared<Wanted>(Wanted{true, nullptr});
  const CameFrom from = recent_.contains(request.part.entry) ? CameFrom::log : CameFrom::disk;
  parts_.push_back(
      {waiting.session, waiting.epoch, waiting.id, request.part.slot, std::move(wanted), from});
}

// A part goes whole, once enough turns have paid for its octets: who waits for an entry waits no
// longer than beside as many small messages.
void QueueHost::answer_parts(CameFrom from, std::size_t& left) {
  if (parts_.empty()) return;
  for (PendingPart& pending : std::exchange(parts_, {})) {
    if (pending.from != from || !pending.wanted->arrived) {
      parts_.push_back(std::move(pending));
      continue;
    }
    const queue::Content* content = content_at(pending.wanted->contents, pending.slot);
    const std::size_t size = content == nullptr ? 0 : content->body.size();
    const std::size_t step = std::min(left, size - pending.paid);
    left -= step;
    pending.paid += step;
    if (pending.paid < size) {
      more_ = true;
      parts_.push_back(std::move(pending));
      continue;
    }
    Stream* stream = find_stream(pending.session);
    if (stream == nullptr) continue;
    PartReply said;
    if (content != nullptr) said.octets = Bytes(content->owner, content->body);
    reply(*stream, pending.epoch, pending.id, said);
  }
}

}  // namespace warren::replica
