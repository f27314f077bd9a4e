// NodeDefinitions: how this node's HTTP API changes the cluster's definitions, and reads what is in
// its queues. Owned by Node; any thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "broker/cluster/standing.h"
#include "broker/inspect/node/node_inspector.h"
#include "broker/protocols/http/definitions.h"
#include "broker/runtime/reactor.h"

namespace warren {

class NodeDefinitions final : public http::Definitions {
 public:
  struct Reactors {
    runtime::Reactor& first;  // of the cluster's
    runtime::Reactor& aside;
  };

  // `inspector` knows the front end. All outlive this.
  NodeDefinitions(const cluster::Standing& standing, Reactors reactors, NodeInspector& inspector,
                  http::NodeControl& control, const config::Settings& settings)
      : standing_(standing),
        reactor_(reactors.first),
        aside_(reactors.aside),
        inspector_(inspector),
        control_(control),
        settings_(settings) {}

  // From here on requests act as clients of that broker, which is of the same reactor.
  void serve(std::shared_ptr<service::Broker> broker);

  std::shared_ptr<const catalog::Snapshot> catalog() const override { return standing_.catalog(); }
  void define(catalog::Command command,
              std::function<void(Result<catalog::Outcome>)> done) override;
  std::shared_ptr<service::Broker> broker() const override { return broker_; }
  http::NodeControl& control() override { return control_; }
  inspect::Inspector& inspector() override { return inspector_; }
  const config::Settings& settings() const override { return settings_; }
  void run_aside(std::move_only_function<void()> work) override { aside_.post(std::move(work)); }
  void close_connection(const std::string& name, const std::string& reason,
                        std::function<void(bool)> done) override {
    inspector_.close_connection(name, reason, std::move(done));
  }
  void close_connections_of(const std::string& user, const std::string& reason,
                            std::function<void()> done) override {
    inspector_.close_connections_of(user, reason, std::move(done));
  }
  void browse(GroupId group, QueueId queue, Ordinal from,
              std::function<void(Result<queue::BrowsedPage>)> done) override;
  void fetch(GroupId group, MessageId part,
             std::function<void(Result<std::optional<Bytes>>)> done) override;
  void offsets(GroupId group, QueueId queue, std::optional<queue::OffsetReset> reset,
               std::function<void(Result<queue::ReaderOffsets>)> done) override;

 private:
  template <typename Question>
  void ask(GroupId group, Question question, Done<typename Question::Answer> done);

  const cluster::Standing& standing_;
  runtime::Reactor& reactor_;
  runtime::Reactor& aside_;
  NodeInspector& inspector_;
  http::NodeControl& control_;
  const config::Settings& settings_;
  std::shared_ptr<service::Broker> broker_;  // on the reactor
};

}  // namespace warren
