// What a queue's consumer with a filter wants, by contents that are recent or have to be read.
#include <utility>

#include "broker/queue_group/queue_host_stream.h"

namespace warren::replica {

QueueHost::Judge::Judge(QueueHost& host, const queue::Consumer& consumer) : host_(host) {
  if (auto parsed = selector::Expression::parse(consumer.filter)) wanted_ = *std::move(parsed);
}

// Null: as many entries are being read, and one that comes brings another poll.
std::shared_ptr<QueueHost::Wanted> QueueHost::Judge::read(EntryIndex entry, std::size_t most) {
  const auto known = reading_.find(entry);
  if (known != reading_.end()) return known->second;
  if (!host_.wanted_.contains(entry) && host_.wanted_.size() >= most) return nullptr;
  return reading_[entry] = host_.want(entry);
}

// What it reads stays here until it has come so far: the cache may be too small to keep it.
queue::Choice QueueHost::Judge::choose(MessageId message) {
  if (!wanted_) return queue::Choice::no;
  reading_.erase(reading_.begin(), reading_.lower_bound(message.entry));
  std::shared_ptr<const EntryContents> contents = host_.cache_.find(message.entry);
  if (!contents) {
    const auto wanted = read(message.entry, host_.config_.reads);
    if (!wanted || !wanted->arrived) return queue::Choice::unread;
    contents = wanted->contents;
  }
  const queue::Content* content = content_at(contents, message.slot);
  return content != nullptr && wanted_->matches(content->properties) ? queue::Choice::yes
                                                                     : queue::Choice::no;
}

// The other half is for what is handed out.
void QueueHost::Judge::expect(MessageId message) {
  if (!host_.cache_.find(message.entry)) read(message.entry, host_.config_.reads / 2);
}

}  // namespace warren::replica
