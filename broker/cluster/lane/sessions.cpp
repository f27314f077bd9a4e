#include "broker/cluster/lane/sessions.h"
#include "broker/catalog/failed_groups.h"
#include "broker/catalog/held_marks.h"
#include "broker/catalog/level_features.h"
#include "broker/queue_group/session/session_moves.h"
#include "broker/runtime/log.h"

#include <fmt/format.h>
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace warren::cluster {

namespace {

using Phase = session::ClientStream::Phase;
using Host = catalog_group::PostponedDeclares::Host;
using queue_group::Ticket;

// How long a session still listens to a replaced leader that was sending to it just before.
constexpr Milliseconds handover_linger{100};
constexpr char no_member[] = "this node is not a member of the cluster now";

// The other queries concern consumers and moves that the session already has.
bool may_refuse(const queue_group::AnyQuery& query) {
  using namespace queue_group;
  const auto is_one_of = [&]<typename... Kinds>() {
    return (std::holds_alternative<Kinds>(query) || ...);
  };
  return is_one_of.operator()<Consume, Get, Count, Browse, Scan, Offsets, PartQuery>();
}

}  // namespace

Sessions::Sessions(const LaneConfig& config, Leaders leaders, Parts parts)
    : config_(config),
      clock_(parts.clock),
      leaders_(std::move(leaders)),
      node_status_(parts.node_status),
      outgoing_(parts.outgoing),
      define_(std::move(parts.define)),
      postponed_(config.self, config.dead_refused, [&wire = leaders_.wire](NodeId node) {
        if (wire.refused_for(node)) return Host::refuses;
        return wire.reaches_leaders(node) ? Host::reached : Host::silent;
      }) {}

void Sessions::begin(SessionId session_id) {
  session_id_ = session_id;
  if (!config_.has(catalog_group_id)) return;
  catalog_link_ = std::make_unique<CatalogLink>(
      LeaderLocator(catalog_group_id),
      catalog_group::CatalogSession(session_id, config_.session.request_timeout,
                                    config_.session.stream));
}

void Sessions::end() {
  session_id_.reset();
  for (auto& [group, link] : links_)
    link.session.abandon(false);
  if (catalog_link_) catalog_link_->session.abandon();
  for (const auto& declare : postponed_.take_due(*leaders_.catalog, never))
    declare.done(fail(ReplyCode::connection_forced, no_member));
  turn(clock_.now());
  links_.clear();
  catalog_link_.reset();
}

// Logs one line for all queues that exist in the present catalog.
void Sessions::note_ended_queues(std::vector<QueueId> queues, const std::string& reason) {
  constexpr std::size_t max_remembered = 100;
  const catalog::Snapshot& catalog = *leaders_.catalog;
  std::erase_if(queues, [&](QueueId id) { return catalog.queue(id) == nullptr; });
  if (queues.empty()) return;
  for (const QueueId id : queues) {
    if (ended_queues_.size() == max_remembered) ended_queues_.pop_front();
    ended_queues_.push_back({catalog.queue(id)->vhost, catalog.queue(id)->name, clock_.now()});
  }
  const catalog::QueueInfo& first = *catalog.queue(queues.front());
  runtime::log_warning(
      "deleting transient queue '{}' in vhost '{}'{}, which would lack confirmed messages: {}. "
      "Use durable queues for messages that must survive the failure of a node",
      first.name, first.vhost,
      queues.size() > 1 ? fmt::format(" and {} more", queues.size() - 1) : "", reason);
}

// Every node logs this, because the queues' own node may catch up without ever seeing the marks.
void Sessions::note_ended_holders(const catalog::Snapshot& after) {
  const catalog::Snapshot& before = *leaders_.catalog;
  before.for_each_node([&](const catalog::NodeInfo& node) {
    const catalog::NodeInfo* now = after.node(node.id);
    if (node.dead || (now != nullptr && !now->dead && now->incarnation == node.incarnation)) return;
    std::vector<QueueId> queues;
    for (const catalog::ParameterInfo* parameter : before.parameters().all())
      if (const auto mark = catalog::held_mark_of(*parameter); mark && mark->holder == node.id)
        queues.insert(queues.end(), mark->queues.begin(), mark->queues.end());
    std::erase_if(queues, [&](QueueId id) { return after.queue(id) != nullptr; });
    note_ended_queues(std::move(queues),
                      fmt::format("node {} held them while it could not reach their node, and has "
                                  "stopped or was declared dead",
                                  node.name));
  });
}

void Sessions::set_catalog(std::shared_ptr<const catalog::Snapshot> catalog) {
  if (session_id_ && config_.has(catalog_group_id)) note_ended_holders(*catalog);
  if (config_.has(catalog_group_id)) redeclarations_.on_catalog(*leaders_.catalog, *catalog);
  leaders_.catalog = std::move(catalog);
  for (auto& [group, link] : links_)
    follow_catalog(group, link);
}

// Returns an empty incarnation if the node is dead.
Incarnation Sessions::incarnation_of(NodeId node) const {
  if (node == config_.self) return session_id_->incarnation;
  const catalog::NodeInfo* info = leaders_.catalog->node(node);
  return info && !info->dead ? info->incarnation : Incarnation();
}

void Sessions::follow_catalog(GroupId group, QueueLink& link) const {
  link.session.set_catalog_index(leaders_.catalog->index());
  if (!is_local(group)) {
    if (config_.compression && leaders_.catalog->allows(catalog::compression_level))
      link.session.enable_compression();
    return;
  }
  link.session.rejecting().set_catalog(leaders_.catalog);
  // A local group ends with its node's incarnation, and so does the session with it.
  const Incarnation incarnation = incarnation_of(node_of_local(group));
  if (!incarnation || incarnation > link.host) {
    link.session.abandon(true);
    if (auto removal = link.recorder.on_host_gone()) define_(*std::move(removal));
  }
  if (link.session.phase() != Phase::flowing)
    link.session.cancel_consumers([&catalog = *leaders_.catalog](QueueId queue) {
      return queue.value <= catalog.index().value && catalog.queue(queue) == nullptr;
    });
}

void Sessions::record_held(GroupId group, QueueLink& link, BootTime now) {
  using Cause = queue_group::HeldQueues::Cause;
  queue_group::QueueSession& session = link.session;
  if ((session.held().queues().empty() && link.recorder.rests()) || session.phase() == Phase::ended)
    return;
  auto work =
      link.recorder.turn(session.held(), session.has_delivered_held(), *leaders_.catalog, now);
  for (catalog::Command& command : work.commands)
    define_(std::move(command));
  if (work.losses.empty()) return;
  std::vector<QueueId> overflowed, refused;
  for (const auto& [queue, cause] : work.losses)
    (cause == Cause::overflow ? overflowed : refused).push_back(queue);
  const std::string host = node_status_.name_of(node_of_local(group));
  note_ended_queues(std::move(overflowed),
                    fmt::format("node {} is unreachable, and this node holds at most {} MiB for "
                                "unreachable nodes",
                                host, config_.session.held_bytes >> 20));
  note_ended_queues(std::move(refused),
                    fmt::format("they were held while node {} was unreachable, and were refused "
                                "when it returned, as after a new policy with reject-publish",
                                host));
}

queue_group::QueueSession* Sessions::session(GroupId group) {
  if (!session_id_) return nullptr;
  if (const auto known = links_.find(group); known != links_.end()) return &known->second.session;
  const Incarnation host = is_local(group) ? incarnation_of(node_of_local(group)) : Incarnation();
  QueueLink& link =
      links_
          .try_emplace(group, group, *session_id_, config_.session, outgoing_.notifications(), host)
          .first->second;
  follow_catalog(group, link);
  return &link.session;
}

bool Sessions::has_failed(GroupId group) const {
  if (flows(group) || !catalog::has_failure_mark(leaders_.catalog->parameters(), group))
    return false;
  const raft_group::Group* replica = leaders_.groups.find(group);
  return replica == nullptr || replica->is_suspended();
}

// Other commands wait, as they do without a quorum: nobody would learn of their refusal, or later
// commands depend on them.
void Sessions::refuse_publishes(GroupCommands& given) {
  if (given.together != queue_group::Together::no || config_.awaits_confirm == nullptr) return;
  std::erase_if(given.commands, [this](const queue::ClientCommand& command) {
    const auto* publish = std::get_if<queue::Publish>(&command);
    if (publish == nullptr || !config_.awaits_confirm(publish->origin) || publish->upload ||
        publish->restored || publish->sequence || publish->content.dead_letter ||
        publish->content.is_batch())
      return false;
    outgoing_.notifications().add({publish->origin, {queue::OutcomeCode::session_ended, 0}});
    return true;
  });
}

bool Sessions::take(GroupCommands given) {
  outgoing_.on_taken(given.sink, given.bytes);
  if (has_failed(given.group)) refuse_publishes(given);
  if (auto* to = session(given.group)) {
    to->submit(std::move(given.commands), given.together, clock_.now());
    return to->writable();
  }
  for (const queue::ClientCommand& command : given.commands) {
    const queue::Origin origin = std::visit([](const auto& c) { return c.origin; }, command);
    if (origin.tag != 0 || !std::holds_alternative<queue::Settle>(command))
      outgoing_.notifications().add({origin, {queue::OutcomeCode::session_ended, 0}});
  }
  return true;
}

void Sessions::ask(GroupId group, queue_group::AnyQuery query, Ticket ticket) {
  if (has_failed(group) && may_refuse(query))
    return outgoing_.notifications().answer(ticket,
                                            std::unexpected(catalog::failed_group_error(group)));
  if (auto* to = session(group)) return to->ask(std::move(query), ticket, clock_.now());
  outgoing_.notifications().answer(ticket, fail(ReplyCode::internal_error, no_member));
}

void Sessions::grant(GroupId group, const queue_group::Credit& credit) {
  if (links_.contains(group)) session(group)->grant(credit, clock_.now());
}

void Sessions::close(GroupId group, std::uint64_t key, Ticket ticket) {
  if (!links_.contains(group))
    return outgoing_.notifications().answer(ticket, queue_group::Heard());
  session(group)->close(key, ticket, clock_.now());
}

void Sessions::await_decided(GroupId group, Ticket ticket, Milliseconds limit) {
  if (!links_.contains(group))
    return outgoing_.notifications().answer(ticket, queue_group::Heard());
  session(group)->await_decided(ticket, limit, clock_.now());
}

void Sessions::pause_consumers(const std::shared_ptr<void>& pending) {
  for (auto& [group, link] : links_)
    link.session.pause_consumers(pending, clock_.now());
}

void Sessions::resume_consumers() {
  for (auto& [group, link] : links_)
    link.session.resume_consumers(clock_.now());
}

queue_group::QueueHandover Sessions::hand_over(GroupId source, QueueId queue,
                                               const std::map<MessageId, MessageId>& new_ids) {
  queue_group::QueueSession* from = session(source);
  if (from == nullptr) return {.queue = queue};
  queue_group::QueueHandover handover = from->moves().hand_over(queue, new_ids, clock_.now());
  handover.session = *session_id_;
  return handover;
}

void Sessions::take_over(GroupId target, const queue_group::QueueHandover& handover,
                         std::function<void()> done) {
  queue_group::QueueSession* to = session(target);
  if (to != nullptr && handover.session == *session_id_ && to->phase() != Phase::ended)
    return to->moves().take_over(handover, std::move(done), clock_.now());
  for (const queue::Consumer& consumer : handover.consumers)
    outgoing_.notifications().items.push_back(
        {consumer.channel, queue_group::notification::Cancelled{consumer.number}});
  done();
}

void Sessions::define(const catalog::Command& command, Done<catalog::Outcome> done) {
  if (!catalog_link_) return done(fail(ReplyCode::connection_forced, no_member));
  if (postponed_.postpone(command, done, *leaders_.catalog, clock_.now())) return;
  const BootTime now = clock_.now();
  const bool has_lease = now < node_status_.routes_until.load();
  if (auto outcome = redeclarations_.answer(command, *leaders_.catalog, has_lease))
    return done(*std::move(outcome));
  auto decided = [this, number = redeclarations_.on_sent(command),
                  done = std::move(done)](Result<catalog::Outcome> outcome) {
    if (outcome) redeclarations_.on_outcome(number, *outcome);
    done(std::move(outcome));
  };
  catalog_link_->session.define(command, std::move(decided), now);
}

template <typename Visit>
void Sessions::with_link(GroupId group, Visit visit) {
  if (group == catalog_group_id && catalog_link_) visit(*catalog_link_);
  if (const auto at = links_.find(group); at != links_.end()) visit(at->second);
}

void Sessions::on_message(NodeId from, GroupId group, session::ToClient message) {
  with_link(group, [&](auto& link) {
    if (from != link.locator.node()) return;
    const BootTime now = clock_.now();
    if constexpr (requires { link.heard_at; }) link.heard_at = now;
    link.session.on_message(std::move(message), now);
    if constexpr (requires { link.was_attached; })
      link.was_attached |= link.session.phase() == Phase::flowing;
  });
}

// After a long partition, this node may be declared dead just after it has reached a queue's
// leader. Its consumers would receive messages that are then requeued and delivered to them again.
// A new lease makes that unlikely. The wait is short, because the catalog may have no quorum.
void Sessions::await_lease(BootTime now) {
  const BootTime expired = node_status_.routes_until;
  if (expired <= expired_lease_ || now - expired < config_.dead_silent / 2) return;
  expired_lease_ = expired;
  lease_wait_ends_ = now + config_.leader.dispatcher.attach_grace * 3 / 4;
}

void Sessions::on_peer(NodeId node, peers::PeerEvent event) {
  if (event == peers::PeerEvent::leaders_up) await_lease(clock_.now());
  const auto tell = [&](auto& link) {
    if (event == peers::PeerEvent::leaders_up) link.locator.hurry();
    if (event != peers::PeerEvent::leaders_lost || node != link.locator.node()) return;
    link.session.disconnect(NodeId());
    link.locator.lose(NodeId(), clock_.now());
  };
  with_link(catalog_group_id, tell);
  for (auto& [group, link] : links_) {
    tell(link);
    // The host can no longer cancel the consumers of queues that were deleted while it was silent.
    if (event == peers::PeerEvent::leaders_lost && group == local_group_of(node))
      follow_catalog(group, link);
  }
}

// Switch to the new leader right away, because a hung leader never reports that it was deposed.
// One that has handed over does report it, behind its last deliveries. The new leader would flag
// those as redelivered if the session dropped them.
void Sessions::on_leader(GroupId group, NodeId leader) {
  with_link(group, [&](auto& link) {
    if (!leader || leader == link.locator.node()) return;
    if constexpr (requires { link.leave_at; }) {
      const BootTime now = clock_.now();
      if (link.session.phase() == Phase::flowing && now < link.heard_at + handover_linger) {
        link.leave_at = std::min(link.leave_at, now + handover_linger);
        return;
      }
    }
    link.session.disconnect(leader);
    link.locator.lose(leader, clock_.now());
  });
}

void Sessions::leave_replaced_leader(GroupId group, QueueLink& link, BootTime now) const {
  if (link.session.phase() != Phase::flowing) link.leave_at = never;
  if (now < link.leave_at) return;
  link.leave_at = never;
  const NodeId leader = leaders_.of(group);
  if (leader == link.locator.node()) return;
  link.session.disconnect(leader);
  link.locator.lose(leader, now);
}

template <typename Link, typename Ready>
void Sessions::carry(GroupId group, Link& link, Ready& ready, BootTime now) {
  if (const NodeId node = link.locator.node())
    for (session::ToHost& message : ready.messages)
      outgoing_.add(node, group, std::move(message));
  // In any other phase the old leader was already dropped, and another node is being tried.
  if (ready.seek && link.session.phase() == Phase::disconnected)
    link.locator.lose(*ready.seek, now);
}

// Returns true if the catalog has ended this incarnation.
bool Sessions::turn_catalog(BootTime now) {
  auto& [locator, session] = *catalog_link_;
  for (auto& declare : postponed_.take_due(*leaders_.catalog, now))
    session.define(declare.command, std::move(declare.done), now);
  if (locator.find(leaders_, now)) session.connect(now);
  session.tick(now);
  catalog_group::CatalogSessionReady ready = session.take_ready();
  carry(catalog_group_id, *catalog_link_, ready, now);
  for (const auto& answer : ready.answers)
    answer();
  return ready.ended;
}

std::optional<SessionId> Sessions::turn(BootTime now) {
  bool ended = catalog_link_ && turn_catalog(now);
  const bool may_connect =
      now >= lease_wait_ends_ || node_status_.routes_until.load() > expired_lease_;
  for (auto at = links_.begin(); at != links_.end();) {
    auto& [group, link] = *at;
    leave_replaced_leader(group, link, now);
    if ((may_connect || is_local(group)) && link.locator.find(leaders_, now))
      link.session.connect(now);
    record_held(group, link, now);
    queue_group::SessionReady ready = link.session.turn(now);
    carry(group, link, ready, now);
    // Another node's local group ends the session when that node dies. Its next incarnation gets a
    // new session.
    const bool elsewhere = is_local(group) && node_of_local(group) != config_.self;
    ended |= ready.ended && !elsewhere;
    at = ready.ended && elsewhere ? links_.erase(at) : std::next(at);
  }
  return ended ? session_id_ : std::nullopt;
}

bool Sessions::flows(GroupId group) const {
  const auto at = links_.find(group);
  return at != links_.end() && at->second.session.phase() == Phase::flowing;
}

std::optional<SessionId> Sessions::known_to(GroupId group) const {
  const auto at = links_.find(group);
  return at != links_.end() && at->second.was_attached ? session_id_ : std::nullopt;
}

bool Sessions::rest() const {
  const auto rests = [](const auto& session) {
    return session.phase() == Phase::flowing && session.rests();
  };
  if (!postponed_.empty() || (catalog_link_ && !rests(catalog_link_->session))) return false;
  return std::ranges::all_of(links_, [&](const auto& item) {
    return item.second.leave_at == never && rests(item.second.session) &&
           item.second.recorder.rests();
  });
}

}  // namespace warren::cluster
