// A QueueSession of node 1 and the local group of node 2, over a link in memory.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "broker/base/bytes.h"
#include "broker/catalog/held_marks.h"
#include "broker/queue_group/local_group.h"
#include "broker/queue_group/session/hold_recorder.h"
#include "tests/support/catalog_fixture.h"
#include "tests/unit/broker/queue_group/program.h"

namespace warren::queue_group {

using namespace queue;
using namespace std::chrono_literals;

class LocalGroupTest : public ::testing::Test {
 protected:
  void be_born() {
    fixture.run(catalog::RaiseLevel{level});
    life = fixture.run(catalog::RegisterNode{"node2", NodeId(2), DiskId(2), ""}).incarnation;
    recorder.emplace(NodeId(1), SessionId{NodeId(2), life});
    setting.catalog = fixture.snapshot();
    const auto send = [this](GroupId, session::ToClient one) { sent.push_back(std::move(one)); };
    group = std::make_unique<LocalGroup>(SessionId{NodeId(2), life}, send, setting,
                                         raft_group::Now{now, Stamp(1)});
  }
  std::unique_ptr<Program> client_of(Told& front, Incarnation host) {
    SessionId session{NodeId(1), fixture.incarnation()};
    return std::make_unique<Program>(session, config, front, host);
  }
  QueueId declare(catalog::Arguments arguments = {}) {
    catalog::DeclareQueue declare;
    declare.arguments = std::move(arguments);
    declare.vhost = "/";
    declare.name = "q" + std::to_string(fixture.index().value);
    declare.node = NodeId(2);
    declare.incarnation = life;
    QueueId queue = fixture.run(declare).queue;
    group->replica().leader()->reconciler().on_catalog(fixture.snapshot(), {});
    return queue;
  }
  static Publish naming(QueueId queue, UploadId upload, std::uint64_t octets) {
    Publish p;
    p.queues.push_back(queue);
    p.upload = upload;
    p.upload_octets = octets;
    return p;
  }
  static void publish(Program& client, QueueId queue, BootTime now, UploadId upload = {},
                      std::uint64_t octets = 0) {
    client.submit({ClientCommand(naming(queue, upload, octets))}, now);
  }
  void part(Program& client, UploadId upload, QueueId queue) const {
    const Bytes octets = Bytes::copy_of(std::string(600, 'x'));
    Part part;
    part.upload = upload;
    part.queues.push_back(queue);
    part.octets.owner = octets.owner();
    part.octets.body = octets.view();
    client.submit({ClientCommand(part)}, now);
  }
  // As cluster::Sessions does it. The catalog applies each command at once, if it has a quorum.
  void turn(Program& client) {
    for (int round = 0; round < 3; ++round) {
      auto work =
          recorder->turn(client.held(), client.has_delivered_held(), *fixture.snapshot(), now);
      for (const catalog::Command& command : work.commands)
        if (has_quorum) fixture.run(command);
      catalog_commands += work.commands.size();
      client.turn(now);
    }
  }
  bool exists(QueueId queue) const { return fixture.snapshot()->queue(queue) != nullptr; }
  std::size_t marks() const { return fixture.snapshot()->parameters().all().size(); }
  void end_holder() { fixture.run(catalog::NodeDead{NodeId(1), fixture.incarnation()}); }
  // Time passes for the client alone, in its usual steps.
  void wait(Program& client, Milliseconds time) {
    for (const BootTime end = now + BootTime(time); now < end;) {
      now += 50ms;
      turn(client);
    }
  }
  std::size_t ready(QueueId queue) const {
    return group->replica().state().machine().find(queue)->messages.size();
  }
  void settle(Program& client, Told& front) {
    for (int i = 0; i < 10; ++i) {
      turn(client);
      for (auto& message : std::exchange(front.to_host, {}))
        group->on_message(std::move(message), now);
      group->turn(now);
      for (CameFrom from : {CameFrom::log, CameFrom::disk}) {
        std::size_t left = 1u << 20;
        group->replica().leader()->deliver(from, now, left);
      }
      for (auto& message : std::exchange(sent, {}))
        client.on_message(std::move(message), now);
    }
  }

  BootTime now{1000s};
  CatalogFixture fixture;
  SessionConfig config;
  std::deque<session::ToClient> sent;
  std::size_t overdue = 0;
  LeaderSetting setting{{}, [this](GroupId, const Event& event) {
                          overdue += std::holds_alternative<TransactionOverdue>(event) ? 1 : 0;
                        }};
  catalog::Level level = catalog::held_marks_level;
  std::optional<HoldRecorder> recorder;
  bool has_quorum = true;
  std::size_t catalog_commands = 0;
  Incarnation life;
  std::unique_ptr<LocalGroup> group;
};

}  // namespace warren::queue_group
