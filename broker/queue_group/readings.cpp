#include "broker/queue_group/readings.h"

#include <algorithm>
#include <utility>

namespace warren::queue_group {

namespace {

// Whoever holds them, level by level, from there on: up to so many.
std::vector<queue::Message> messages_from(const queue::MessageLevels& messages, Ordinal from,
                                          std::size_t limit) {
  std::vector<queue::Message> found;
  for (auto level = messages.level_from(queue::level_of(from).value); level && found.size() < limit;
       level = messages.level_from(level->value + 1u))
    messages.read(std::max(from, queue::first_of(*level)), limit - found.size(), found);
  return found;
}

// Above all that is there.
Ordinal end_of(const queue::MessageLevels& messages) {
  Ordinal end;
  messages.for_each_level([&](queue::LevelNumber, const queue::Level& level) { end = level.next; });
  return end;
}

}  // namespace

// No more entries than are read at a time: each may have a MiB however small the message is.
void Readings::read_page(const Asker& asker, const queue::QueueRecord& record, Ordinal from) {
  const LeaderConfig& config = group_.config;
  Page& page = pages_.emplace_back(asker);
  queue::BrowsedPage& said = page.said.page;
  said.next = said.end = end_of(record.messages);
  std::size_t octets = 0, entries = 0;
  EntryIndex last;
  for (const queue::Message& message :
       messages_from(record.messages, from, config.page_messages + 1)) {
    if (std::exchange(last, message.id.entry) != message.id.entry) ++entries;
    octets += message.octets();
    if (!said.messages.empty() && (octets > config.page_octets || entries > config.reads ||
                                   said.messages.size() == config.page_messages)) {
      said.next = message.ordinal;
      break;
    }
    said.messages.push_back(describe(record, message));
    page.wanted.push_back(contents_.want(message.id.entry));
  }
}

queue::Delivery Readings::describe(const queue::QueueRecord& record,
                                   const queue::Message& message) const {
  queue::Delivery delivery;
  delivery.queue = record.id;
  delivery.held.message = message.id;
  delivery.offset = message.ordinal;
  if (const auto* parts = group_.machine().large_bodies().parts_of(message.id))
    delivery.parts = *parts;
  if (record.stream) return delivery;
  const queue::Mark mark = record.messages.mark(queue::level_of(message.ordinal));
  delivery.redelivered = message.ordinal < mark.redelivered_below ||
                         group_.machine().returns(record.id, message.ordinal).all > 0;
  if (auto checkout = dispatcher_.checkout_of(record.id, message.id))
    delivery.held.checkout = *checkout;
  return delivery;
}

void Readings::answer_pages() {
  std::erase_if(pages_, [this](Page& page) {
    if (!std::ranges::all_of(page.wanted, &Wanted::arrived)) return false;
    auto wanted = page.wanted.begin();
    for (queue::Delivery& message : std::exchange(page.said.page.messages, {})) {
      const Wanted& entry = **wanted++;
      const queue::Content* content = entry.at(message.held.message.slot);
      if (content == nullptr) continue;
      message.entry_term = entry.contents->term;
      message.content = *content;
      page.said.page.messages.push_back(std::move(message));
    }
    streams_.reply(page.asker, page.said);
    return true;
  });
}

// A consumer may settle its message while the body is on its way: the octets are given for as long
// as they are stored, named or not.
void Readings::read_part(const Asker& asker, MessageId part) {
  auto wanted = part.entry <= group_.state.applied() ? contents_.want(part.entry)
                                                     : std::make_shared<const Wanted>(true);
  const CameFrom from = contents_.is_recent(part.entry) ? CameFrom::log : CameFrom::disk;
  parts_.push_back({asker, part.slot, std::move(wanted), from});
}

void Readings::forget(SessionId session) {
  std::erase_if(parts_, [&](const Part& part) { return part.asker.session == session; });
}

// A part goes whole, once enough turns have paid for its octets: a publisher waits no longer than
// beside as many small messages.
bool Readings::answer_parts(CameFrom from, std::size_t& left) {
  bool more = false;
  std::erase_if(parts_, [&](Part& part) {
    if (part.from != from || !part.wanted->arrived) return false;
    const queue::Content* content = part.wanted->at(part.slot);
    const std::size_t size = content == nullptr ? 0 : content->body.size();
    const std::size_t step = std::min(left, size - part.paid);
    left -= step;
    part.paid += step;
    more |= part.paid < size;
    if (part.paid < size) return false;
    PartReply said;
    if (content != nullptr) said.octets = Bytes(content->owner, content->body);
    streams_.reply(part.asker, said);
    return true;
  });
  return more;
}

}  // namespace warren::queue_group
