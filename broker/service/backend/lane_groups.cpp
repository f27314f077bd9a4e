#include "broker/service/backend/lane_groups.h"

#include <algorithm>
#include <variant>

#include "broker/peers/queries.h"

namespace warren::service {

namespace {

using cluster::Sessions;
namespace notification = queue_group::notification;

// The next round leaves out a node that has become silent during this one.
constexpr Milliseconds responsive_round{1000};

}  // namespace

LaneGroups::LaneGroups(std::size_t index, Shared& node)
    : index_(index),
      node_(node),
      last_key_(node.keys_before),
      in_transit_(node.lanes.size()),
      replies_(reactor(), node.carry_replies),
      decided_waits_(
          reactor(), node.publish_timeout, [this] { return live_nodes(node_.publish_timeout); },
          std::bind_front(&LaneGroups::ask_decided, this)),
      responsive_waits_(
          reactor(), node.publish_timeout, [this] { return live_nodes(Milliseconds(0)); },
          [this](NodeId whom, GroupId group, Milliseconds limit, std::function<void(bool)> done) {
            ask_decided(whom, group, std::min(limit, responsive_round), std::move(done));
          }) {}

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

void LaneGroups::close(std::uint64_t key, Done<void> done) {
  const auto closed = keys_.extract(key);
  if (!closed || closed.mapped().groups.empty())
    return reactor().post([done = std::move(done)] { done({}); });
  closing_[key] = {closed.mapped().groups.size(), std::move(done)};
  const auto answered = std::bind_front(&LaneGroups::on_closed, this, key);
  for (GroupId group : closed.mapped().groups)
    with_sessions(group, [=, ticket = ticket_for(answered, index_)](Sessions& sessions) {
      sessions.close(group, key, ticket);
    });
}

void LaneGroups::on_closed(std::uint64_t key, const Result<queue_group::Answer>& answer) {
  Closing& closing = closing_.at(key);
  if (!answer) closing.result = std::unexpected(answer.error());
  if (--closing.groups != 0) return;
  asked_.erase(asked_.lower_bound({key, 0}), asked_.lower_bound({key + 1, 0}));
  const auto closed = closing_.extract(key);
  closed.mapped().done(closed.mapped().result);
}

void LaneGroups::submit(GroupId group, std::vector<queue::ClientCommand> commands) {
  send({group, std::move(commands), queue_group::Together::no, index_});
}

void LaneGroups::submit_whole(GroupId group, std::vector<queue::ClientCommand> commands) {
  send({group, std::move(commands), queue_group::Together::yes, index_});
}

void LaneGroups::commit(GroupCommands commands, OnCommit done, const CommitOptions& options) {
  const SessionId self{node_.node_status.self, node_.node_status.incarnation};
  commits_.commit(self, std::move(commands), std::move(done), options);
}

void LaneGroups::send(cluster::GroupCommands given) {
  const GroupId group = given.group;
  std::uint64_t noted = 0;
  std::size_t bytes = 0;
  for (const auto& command : given.commands) {
    if (const auto* publish = std::get_if<queue::Publish>(&command))
      bytes += publish->content.size() + publish->queues.size() * sizeof(*publish);
    if (const auto* part = std::get_if<queue::Part>(&command)) bytes += part->octets.size();
    const std::uint64_t key = std::visit([](const auto& c) { return c.origin.channel; }, command);
    if (std::exchange(noted, key) != key) note_group(key, group);
  }
  const std::size_t lane = node_.lanes.index_of(group);
  if (lane == index_) {
    // The notification would arrive only after every connection had finished reading in this turn.
    if (!node_.lanes.at(lane).wake().sessions().take(std::move(given))) full_.insert(group);
    return;
  }
  in_transit_[lane] += given.bytes = bytes;
  with_sessions(group, [given = std::move(given)](Sessions& sessions) mutable {
    sessions.take(std::move(given));
  });
}

bool LaneGroups::writable(GroupId group) const {
  return !full_.contains(group) &&
         in_transit_[node_.lanes.index_of(group)] < cluster::transit_bytes;
}

void LaneGroups::when_writable(GroupId group, std::function<void()> resume) {
  if (writable(group)) return reactor().post(std::move(resume));
  writers_[group].push_back(std::move(resume));
}

void LaneGroups::ask_any(GroupId group, queue_group::AnyQuery query,
                         Done<queue_group::Answer> done) {
  std::uint64_t key = index_;
  if (auto* consume = std::get_if<queue_group::Consume>(&query)) {
    consume->consumer.number = ConsumerNumber(++node_.last_consumer);
    key = consume->consumer.channel;
  } else if (const auto* get = std::get_if<queue_group::Get>(&query)) {
    key = get->request.origin.channel;
  }
  note_group(key, group);
  with_sessions(group,
                [group, query = std::move(query), ticket = ticket_for(std::move(done), key)](
                    Sessions& sessions) mutable { sessions.ask(group, std::move(query), ticket); });
}

void LaneGroups::grant(GroupId group, queue_group::Credit credit) {
  with_sessions(group, [group, credit = std::move(credit)](Sessions& sessions) {
    sessions.grant(group, credit);
  });
}

void LaneGroups::when_decided(GroupId group, std::function<void()> done) {
  const auto ticket = ticket_for([done = std::move(done)](const auto&) { done(); }, index_);
  with_sessions(group, [=](Sessions& sessions) {
    sessions.await_decided(group, ticket, DecidedWaits::node_waits);
  });
}

void LaneGroups::when_all_decided(GroupId group, std::function<void()> done) {
  decided_waits_.start(group, std::move(done));
}

void LaneGroups::when_responsive_nodes_decided(GroupId group, std::function<void()> done) {
  responsive_waits_.start(group, std::move(done));
}

// Leaves out the nodes that have hung for `patience`. The result always includes this node.
std::vector<NodeId> LaneGroups::live_nodes(Milliseconds patience) const {
  const catalog::Snapshot& catalog = *node_.lanes.at(index_).sessions().leaders().catalog;
  std::vector<NodeId> nodes = node_.wire.responsive_nodes(patience);
  std::erase_if(nodes, [&catalog, self = nodes.front()](NodeId id) {
    const catalog::NodeInfo* node = catalog.node(id);
    return id != self && node != nullptr && node->dead;
  });
  return nodes;
}

void LaneGroups::ask_decided(NodeId node, GroupId group, Milliseconds time_limit,
                             std::function<void(bool)> done) {
  proto::DecidedRequest request;
  request.set_group(group.value);
  node_.wire.ask<peers::Decided>(
      node, request, time_limit, [this, done = std::move(done)](const auto& reply) mutable {
        reactor().post(std::bind_front(std::exchange(done, nullptr), reply.has_value()));
      });
}

// Skips node incarnations that the catalog marks dead.
void LaneGroups::find_leader(GroupId group, const std::function<void(NodeId)>& done) {
  with_sessions(group, [group, answer = runtime::posting(reactor(), done)](Sessions& sessions) {
    answer(sessions.leaders().of(group));
  });
}

void LaneGroups::reply(peers::DirectReply reply, std::function<void(bool taken)> done) {
  const SessionId session_id = reply.to.life;
  const catalog::NodeInfo* node =
      node_.lanes.at(index_).sessions().leaders().catalog->node(session_id.node);
  if (node == nullptr || node->incarnation > session_id.incarnation ||
      (node->dead && node->incarnation == session_id.incarnation))
    return reactor().post([done = std::move(done)] { done(false); });
  replies_.send(std::move(reply), std::move(done));
}

void LaneGroups::on_notifications(std::size_t lane, std::size_t taken,
                                  queue_group::Notifications notifications) {
  in_transit_[lane] -= taken;
  for (queue_group::Notification& item : notifications.items)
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

void LaneGroups::tell(queue_group::Notification& item) {
  if (const auto* room = std::get_if<notification::Room>(&item.what)) {
    if (room->writable)
      full_.erase(room->group);
    else
      full_.insert(room->group);
  } else if (auto* answered = std::get_if<notification::Answered>(&item.what)) {
    if (const auto asked = asked_.extract({item.key, answered->number}))
      asked.mapped()(std::move(answered->answer));
  } else if (GroupSink* sink = sink_of(item.key)) {
    if (const auto* decided = std::get_if<notification::Outcomes>(&item.what))
      sink->on_outcomes(decided->outcomes);
    else if (auto* delivered = std::get_if<notification::Delivered>(&item.what))
      sink->on_deliveries(std::move(delivered->deliveries));
    else if (const auto* refused = std::get_if<notification::Refused>(&item.what))
      sink->on_holdings_refused(refused->queue, refused->held);
    else if (const auto* position = std::get_if<notification::Positioned>(&item.what))
      sink->on_stream_position(position->consumer, position->next);
    else
      sink->on_consumer_cancelled(std::get<notification::Cancelled>(item.what).consumer);
  } else if (std::holds_alternative<notification::Refused>(item.what) &&
             closing_.contains(item.key)) {
    closing_.at(item.key).result =
        fail(ReplyCode::internal_error, "the queue requeued messages while this node was cut off");
  }
}

peers::ReplyStatus LaneGroups::on_reply(const peers::DirectReply& reply) {
  GroupSink* sink = sink_of(reply.to.channel);
  if (sink == nullptr) return peers::ReplyStatus::refused;
  return sink->on_reply(reply.to.secret, reply.content ? &*reply.content : nullptr);
}

// A sink may close its own key, and others, during the call.
void LaneGroups::on_incarnation_ended() {
  std::vector<std::uint64_t> keys;
  for (const auto& [key, open] : keys_)
    keys.push_back(key);
  for (std::uint64_t key : keys)
    if (GroupSink* sink = sink_of(key)) sink->on_incarnation_lost();
}

}  // namespace warren::service
