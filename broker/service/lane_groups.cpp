#include "broker/service/lane_groups.h"

#include <variant>

#include "broker/peers/ask_all.h"
#include "broker/peers/questions.h"

namespace warren::service {

namespace {

using cluster::Sessions;
namespace news = queue_group::news;

// A node that is silent for so long has no lease any more.
constexpr Milliseconds decided_within{5000};

}  // namespace

LaneGroups::LaneGroups(std::size_t index, Shared& node)
    : index_(index),
      node_(node),
      last_key_(node.keys_before),
      in_transit_(node.lanes.size()),
      replies_(reactor(), node.standing.self, node.carry_replies) {}

template <typename Use>
void LaneGroups::with_sessions(GroupId group, Use use) {
  cluster::Lane& lane = node_.lanes.of(group);
  if (node_.lanes.index_of(group) == index_) return use(lane.wake().sessions());
  lane.reactor().post([&lane, use = std::move(use)]() mutable { use(lane.wake().sessions()); });
}

std::uint64_t LaneGroups::open(GroupSink* sink) {
  return keys_.emplace(++last_key_ * node_.lanes.size() + index_, Open{sink}).first->first;
}

GroupSink* LaneGroups::sink_of(std::uint64_t key) const {
  const auto at = keys_.find(key);
  return at == keys_.end() ? nullptr : at->second.sink;
}

void LaneGroups::note_group(std::uint64_t key, GroupId group) {
  if (const auto at = keys_.find(key); at != keys_.end()) at->second.groups.insert(group);
}

queue_group::Ticket LaneGroups::ticket_for(Done<queue_group::Answer> done, std::uint64_t key) {
  asked_[{key, ++last_ticket_}] = std::move(done);
  return {key, last_ticket_};
}

void LaneGroups::close(std::uint64_t key, std::function<void()> done) {
  const auto closed = keys_.extract(key);
  if (!closed || closed.mapped().groups.empty()) return reactor().post(std::move(done));
  const auto left = std::make_shared<std::size_t>(closed.mapped().groups.size());
  const auto answered = [this, key, left, done = std::move(done)](const auto&) {
    if (--*left != 0) return;
    asked_.erase(asked_.lower_bound({key, 0}), asked_.lower_bound({key + 1, 0}));
    done();
  };
  for (GroupId group : closed.mapped().groups)
    with_sessions(group, [=, ticket = ticket_for(answered, index_)](Sessions& sessions) {
      sessions.close(group, key, ticket);
    });
}

void LaneGroups::submit(GroupId group, std::vector<queue::ClientCommand> commands) {
  send({group, std::move(commands), queue_group::Together::no, index_});
}

void LaneGroups::submit_whole(GroupId group, std::vector<queue::ClientCommand> commands) {
  send({group, std::move(commands), queue_group::Together::yes, index_});
}

void LaneGroups::send(cluster::GroupCommands given) {
  const GroupId group = given.group;
  std::uint64_t noted = 0;
  std::size_t octets = 0;
  for (const auto& command : given.commands) {
    if (const auto* publish = std::get_if<queue::Publish>(&command))
      octets += publish->content.size() + publish->queues.size() * sizeof(*publish);
    if (const auto* part = std::get_if<queue::Part>(&command)) octets += part->octets.size();
    const std::uint64_t key = std::visit([](const auto& c) { return c.origin.channel; }, command);
    if (std::exchange(noted, key) != key) note_group(key, group);
  }
  const std::size_t lane = node_.lanes.index_of(group);
  if (lane == index_) {
    // The news would say it only after every connection of this turn has read its fill.
    if (!node_.lanes.at(lane).wake().sessions().take(std::move(given))) full_.insert(group);
    return;
  }
  in_transit_[lane] += given.octets = octets;
  with_sessions(group, [given = std::move(given)](Sessions& sessions) mutable {
    sessions.take(std::move(given));
  });
}

bool LaneGroups::writable(GroupId group) const {
  return !full_.contains(group) &&
         in_transit_[node_.lanes.index_of(group)] < cluster::transit_octets;
}

void LaneGroups::when_writable(GroupId group, std::function<void()> resume) {
  if (writable(group)) return reactor().post(std::move(resume));
  writers_[group].push_back(std::move(resume));
}

void LaneGroups::ask_any(GroupId group, queue_group::Question question,
                         Done<queue_group::Answer> done) {
  std::uint64_t key = index_;
  if (auto* consume = std::get_if<queue_group::Consume>(&question)) {
    consume->consumer.number = ConsumerNumber(++node_.last_consumer);
    key = consume->consumer.channel;
  } else if (const auto* get = std::get_if<queue_group::Get>(&question)) {
    key = get->request.origin.channel;
  }
  note_group(key, group);
  with_sessions(
      group, [group, question = std::move(question), ticket = ticket_for(std::move(done), key)](
                 Sessions& sessions) mutable { sessions.ask(group, std::move(question), ticket); });
}

void LaneGroups::grant(GroupId group, queue_group::Credit credit) {
  with_sessions(group, [group, credit = std::move(credit)](Sessions& sessions) {
    sessions.grant(group, credit);
  });
}

void LaneGroups::when_decided(GroupId group, std::function<void()> done) {
  const auto ticket = ticket_for([done = std::move(done)](const auto&) { done(); }, index_);
  with_sessions(group,
                [=](Sessions& sessions) { sessions.await_decided(group, ticket, decided_within); });
}

void LaneGroups::when_all_decided(GroupId group, std::function<void()> done) {
  proto::DecidedRequest request;
  request.set_group(group.value);
  peers::ask_all<peers::Decided>(node_.wire, request, decided_within,
                                 [this, done = std::move(done)](const auto&) mutable {
                                   reactor().post(std::exchange(done, nullptr));
                                 });
}

// A life that the catalog knows to be over is not asked.
void LaneGroups::reply(peers::DirectReply reply, std::function<void(bool taken)> done) {
  const SessionId life = reply.to.life;
  const catalog::NodeInfo* node =
      node_.lanes.at(index_).sessions().leaders().catalog->node(life.node);
  if (node == nullptr || node->incarnation > life.incarnation ||
      (node->dead && node->incarnation == life.incarnation))
    return reactor().post([done = std::move(done)] { done(false); });
  replies_.send(std::move(reply), std::move(done));
}

void LaneGroups::on_news(std::size_t lane, std::size_t taken, queue_group::GroupNews news) {
  in_transit_[lane] -= taken;
  for (queue_group::News& item : news.items)
    tell(item);
  std::vector<std::function<void()>> resumed;
  std::erase_if(writers_, [&](auto& waiting) {
    if (!writable(waiting.first)) return false;
    std::ranges::move(waiting.second, std::back_inserter(resumed));
    return true;
  });
  for (const auto& resume : resumed)
    resume();
}

void LaneGroups::tell(queue_group::News& item) {
  if (const auto* room = std::get_if<news::Room>(&item.what)) {
    if (room->writable)
      full_.erase(room->group);
    else
      full_.insert(room->group);
  } else if (auto* answered = std::get_if<news::Answered>(&item.what)) {
    if (const auto asked = asked_.extract({item.key, answered->number}))
      asked.mapped()(std::move(answered->answer));
  } else if (GroupSink* sink = sink_of(item.key)) {
    if (const auto* decided = std::get_if<news::Outcomes>(&item.what))
      sink->on_outcomes(decided->outcomes);
    else if (auto* delivered = std::get_if<news::Delivered>(&item.what))
      sink->on_deliveries(std::move(delivered->deliveries));
    else if (const auto* refused = std::get_if<news::Refused>(&item.what))
      sink->on_holdings_refused(refused->queue, refused->held);
    else
      sink->on_consumer_cancelled(std::get<news::Cancelled>(item.what).consumer);
  }
}

bool LaneGroups::on_reply(const peers::DirectReply& reply) {
  GroupSink* sink = sink_of(reply.to.channel);
  return sink != nullptr &&
         sink->on_reply(reply.to.secret, reply.content ? &*reply.content : nullptr);
}

// A sink may close its key, and others, while it is told.
void LaneGroups::on_life_lost() {
  std::vector<std::uint64_t> keys;
  for (const auto& [key, open] : keys_)
    keys.push_back(key);
  for (std::uint64_t key : keys)
    if (GroupSink* sink = sink_of(key)) sink->on_incarnation_lost();
}

}  // namespace warren::service
