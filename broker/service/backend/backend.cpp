#include "broker/service/backend/backend.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "broker/catalog/placement.h"
#include "broker/cluster/failures/failure_queries.h"
#include "broker/cluster/placement/membership.h"
#include "broker/cluster/placement/replica_inventory.h"
#include "broker/queue_group/cleaner/cleaner_part.h"
#include "broker/queue_group/parts/stream_transaction_part.h"
#include "broker/queue_group/session/held_commands.h"
#include "broker/service/backend/hash_weight_gate.h"
#include "broker/service/backend/moves/move_agent.h"
#include "broker/service/backend/regrouper.h"
#include "broker/service/call_sequencer.h"
#include "broker/service/log/cleaner/log_cleaner.h"

namespace warren::service {

namespace {

using cluster::EventSink;
using cluster::Lane;

// Sessions recognise confirmed publishes, and those of a channel's transaction, by their tags.
static_assert(queue_group::first_confirmed_tag ==
                  (std::to_underlying(Purpose::publish) << purpose_shift | 1) &&
              Purpose::transaction > Purpose::publish);

BackendConfig completed(BackendConfig config, std::size_t reactors) {
  config.member.description.reactors = static_cast<std::uint32_t>(reactors);
  config.lanes.self = NodeId(config.belonging.member.node);
  config.lanes.disk = config.member.disk;
  config.lanes.cluster_id = config.belonging.cluster_id;
  config.lanes.awaits_confirm = [](queue::Origin origin) {
    return purpose_of(origin) == Purpose::publish && number_of(origin) != 0;
  };
  for (const PartDefinition& part : config.parts)
    config.lanes.leader.parts.push_back(part.type);
  config.lanes.leader.parts.push_back(queue_group::CleanerPart::type());
  config.lanes.leader.parts.push_back(queue_group::CleanerPart::regrouping_type());
  config.lanes.leader.parts.push_back(queue_group::StreamTransactionPart::type());
  config.lanes.leader.cleaner = config.cleaner.times;
  return config;
}

// Returns a function that runs `done` on its last of `calls` calls, which may come from any
// threads.
std::function<void()> after(std::size_t calls, std::function<void()> done) {
  return [left = std::make_shared<std::atomic<std::size_t>>(calls), done = std::move(done)] {
    if (--*left == 0) done();
  };
}

raft::Configuration initial_voters(const std::vector<cluster::Founder>& founders) {
  catalog::GroupInfo group{catalog_group_id, {}};
  for (const cluster::Founder& founder : founders)
    group.desired.push_back({founder.node, founder.disk, catalog::founding_assignment,
                             group.desired.size() < catalog::catalog_voters});
  return cluster::configuration_of(group.desired);
}

void force_members(raft::Driver& driver, const catalog::Recover& recovery) {
  for (const auto& [group, voters, term] : recovery.groups)
    if (const raft::GroupId id(group.value);
        !voters.empty() && driver.self(id) == cluster::member_of(voters.front()))
      driver.force_configuration(id, cluster::configuration_of(voters), raft::Term(term));
}

}  // namespace

Backend::Backend(BackendConfig config, std::span<const cluster::Lanes::Place> places,
                 peers::Wire& wire, cluster::NodeStatus& node_status, cluster::LevelStore& levels)
    : config_(completed(std::move(config), places.size())),
      lanes_(config_.lanes, places, wire, node_status, events()),
      member_(config_.member, config_.belonging, config_.lanes.lease,
              {lanes_, wire, node_status, levels}),
      registrar_(config_.member, config_.belonging, config_.lanes, lanes_.of(catalog_group_id),
                 wire),
      sizes_(config_.member, config_.lanes.self, lanes_, wire),
      links_(config_.lanes.self, lanes_, wire, node_status),
      replies_(wire, node_status, event_sinks_),
      shared_{lanes_,
              wire,
              node_status,
              std::bind_front(&ReplyCarrier::carry, &replies_),
              config_.keys_before,
              config_.lanes.session.publish_timeout} {
  const auto gate =
      std::make_shared<HashWeightGate>(member_, node_status, lanes_.of(catalog_group_id).reactor());
  const auto define = [this, &node_status, gate](catalog::Command command,
                                                 Done<catalog::Outcome> done) {
    if (const auto catalog = catalog_growth_.may_refuse(*memory_) ? node_status.catalog() : nullptr)
      if (const auto room = catalog_growth_.check(*memory_, *catalog, command); !room)
        return done(catalog::Outcome{.error = room.error()});
    to_member(std::bind_front(&HashWeightGate::define, gate, std::move(command), std::move(done)));
  };
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    event_sinks_.push_back(std::make_unique<ReactorEventSink>(
        i, shared_, define, config_.lanes.session.request_timeout, config_.service));
    for (const PartDefinition& part : config_.parts)
      event_sinks_.back()->add_worker(part);
    lanes_.add_sink(*event_sinks_.back());
  }
  ReactorEventSink& last = *event_sinks_.back();
  cleaner_ = std::make_unique<LogCleaner>(
      config_.cleaner, LogCleaner::Ports{last.reactor(), last.client_groups(), last.definitions(),
                                         last.log(), memory_});
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    ReactorEventSink& sink = *event_sinks_[i];
    sink.add_worker(queue::cleaner_part_id, cleaner_->make_worker());
    const Regrouper::Surroundings around{lanes_.at(i),       *places[i].store, sink.client_groups(),
                                         sink.definitions(), *cleaner_,        memory_};
    sink.add_worker(
        queue_group::regrouping_part_id,
        std::make_unique<Regrouper>(config_.cleaner, config_.lanes.leader.own_entry_bytes, around));
  }
  std::vector<MovingGroups*> groups;
  for (const auto& sink : event_sinks_)
    groups.push_back(&sink->client_groups());
  moves_ = std::make_unique<MoveAgent>(lanes_, std::move(groups));
  ReactorEventSink& of_catalog = *event_sinks_[lanes_.index_of(catalog_group_id)];
  of_catalog.watch_catalog([&](const std::shared_ptr<const catalog::Snapshot>& catalog) {
    for (const auto& [part, worker] : of_catalog.workers())
      worker->on_node_catalog(*catalog);
    moves_->on_catalog(catalog);
  });
}

Backend::~Backend() {
  end_keys();
}

void Backend::end_keys() {
  for (const auto& sink : event_sinks_)
    sink->end_keys();
}

cluster::Lanes::Events Backend::events() {
  return {[this](auto catalog) {
            member_.on_routed(std::move(catalog));
            registrar_.plan();
          },
          [this] {
            registrar_.on_catalog_leader();
            member_.on_catalog_leader();
          },
          [this](SessionId session_id) { member_.on_lost(session_id); },
          [this](const catalog::Command& command) { member_.define(command, [](const auto&) {}); }};
}

Result<void> Backend::load_lane(std::size_t index, const Load& load) {
  Lane& lane = lanes_.at(index);
  const BootTime now = lane.reactor().now();
  const auto stored = load(index);
  if (!stored) return std::unexpected(stored.error());
  for (const raft::StoredGroup& group : *stored)
    if (auto added = lane.groups().add(group, now); !added) return added;
  if (const auto& recovery = config_.belonging.recovery)
    force_members(lane.groups().driver(), *recovery);
  if (index != lanes_.index_of(catalog_group_id) || lane.catalog() != nullptr) return {};
  const raft::MemberId self = config_.belonging.member;
  const raft::Configuration founders = initial_voters(config_.belonging.founders);
  const bool first = !founders.voters.empty() && founders.voters.front() == self;
  lane.groups().create(catalog_group_id, self, founders, now,
                       {config_.lanes.may_lack_replicas, first});
  return {};
}

void Backend::load(const Load& load, Done<void> done) {
  const auto results = std::make_shared<std::vector<Result<void>>>(lanes_.size());
  const auto loaded = after(lanes_.size(), [results, done = std::move(done)] {
    const auto damaged = std::ranges::find(*results, false, &Result<void>::has_value);
    done(damaged == results->end() ? Result<void>() : *damaged);
  });
  for (std::size_t i = 0; i < lanes_.size(); ++i)
    lanes_.at(i).reactor().post([=, this] {
      (*results)[i] = load_lane(i, load);
      loaded();
    });
}

void Backend::start(std::function<void(Error)> refused) {
  replies_.start();
  shared_.wire.answers().on<peers::Decided>([this](const auto& request, const auto& respond) {
    when_decided(GroupId(request.group()), [respond] { respond({}); });
  });
  shared_.wire.answers().on<peers::Leads>([this](const auto& request, const auto& respond) {
    const GroupId group(request.group());
    Lane& lane = lanes_.of(group);
    lane.reactor().post([&lane, group, leader = NodeId(request.node())] {
      if (!lane.sessions().leaders().is_told(group))
        lane.wake().sessions().on_leader(group, leader);
    });
    respond({});
  });
  cluster::answer_inventory_queries(shared_.wire, lanes_, config_.belonging.cluster_id,
                                    config_.lanes.self);
  cluster::answer_failure_queries(shared_.wire, lanes_);
  cluster::answer_log_queries(shared_.wire, lanes_);
  lanes_.for_each([](Lane& lane, EventSink&) { lane.start(); });
  to_member([this, refused = std::move(refused)] {
    registrar_.start();
    sizes_.start();
    member_.start(refused);
    links_.start();
  });
}

// Connections hand over what they have routed at the end of their reactor's turn.
void Backend::when_decided(GroupId group, std::function<void()> done) {
  ReactorEventSink& beside = *event_sinks_[lanes_.index_of(group)];
  const auto handed_over = after(lanes_.size(), [&beside, group, done = std::move(done)] {
    beside.reactor().post([&beside, group, done] { beside.groups().when_decided(group, done); });
  });
  lanes_.for_each([group, handed_over](Lane& lane, EventSink& sink) {
    auto& own = static_cast<ReactorEventSink&>(sink);
    const auto await_commits = [=, &own] {
      own.groups().commits().when_answered(group, handed_over);
    };
    lane.reactor().at_turn_end([=, &own] { own.client_groups().after_held(group, await_commits); });
  });
}

void Backend::hand_over(Milliseconds time_limit, std::function<void()> done) {
  lanes_.for_each(
      [time_limit, handed = after(lanes_.size(), std::move(done))](Lane& lane, EventSink&) {
        lane.wake().mover().hand_over(handed, lane.reactor().now() + time_limit);
      });
}

void Backend::pause_consumers(std::function<void()> done) {
  const std::shared_ptr<void> pending(nullptr, [done = std::move(done)](void*) { done(); });
  lanes_.for_each(
      [pending](Lane& lane, EventSink&) { lane.wake().sessions().pause_consumers(pending); });
}

void Backend::resume_consumers() {
  lanes_.for_each([](Lane& lane, EventSink&) { lane.wake().sessions().resume_consumers(); });
}

void Backend::leave(std::function<void()> done) {
  to_member([this, done = std::move(done)] { member_.leave(done); });
}

void Backend::describe() {
  to_member([this] { member_.describe(); });
}

void Backend::stop(const std::function<void()>& done) {
  event_sinks_.back()->reactor().post([this] { cleaner_->stop(); });
  to_member([this, done] {
    registrar_.stop();
    sizes_.stop();
    links_.stop();
    for (const auto& [part, worker] : event_sinks_[lanes_.index_of(catalog_group_id)]->workers())
      worker->on_node_stop();
    member_.stop();
    lanes_.for_each([](Lane& lane, EventSink&) { lane.stop(); }, done);
  });
}

}  // namespace warren::service
