// Definitions over the real catalog, founded with one node, that commits at once.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "broker/config/settings.h"
#include "broker/protocols/http/definitions.h"
#include "tests/support/fake_catalog.h"
#include "tests/unit/broker/protocols/http/fake_inspector.h"

namespace warren::http {

struct FakeDefinitions : Definitions, tests::FakeCatalog {
  std::shared_ptr<const catalog::Snapshot> catalog() const override { return snapshot_; }
  void define(catalog::Command command,
              std::function<void(Result<catalog::Outcome>)> done) override {
    done(apply(command));
  }
  std::shared_ptr<service::Broker> broker() const override { return serving; }
  // tests/cluster/members tries these routes on real nodes.
  NodeControl& control() override { std::abort(); }
  inspect::Inspector& inspector() override { return listings; }
  const config::Settings& settings() const override {
    static const config::Settings usual;
    return usual;
  }
  void run_aside(std::move_only_function<void()> work) override { work(); }
  void close_connections_of(const std::string& user, const std::string& reason,
                            std::function<void()> done) override {
    closed.emplace_back(user, reason);
    done();
  }
  void close_connection(const std::string& name, const std::string& reason,
                        std::function<void(bool)> done) override {
    closed.emplace_back(name, reason);
    done(name == "there");
  }
  void browse(GroupId, QueueId, Ordinal from,
              std::function<void(Result<queue::BrowsedPage>)> done) override {
    done(pages ? pages(from) : fail(ReplyCode::not_found, "no queue"));
  }
  void fetch(GroupId, MessageId part,
             std::function<void(Result<std::optional<Bytes>>)> done) override {
    const auto found = parts.find(part);
    done(found == parts.end() ? std::nullopt : std::optional(found->second));
  }
  void offsets(GroupId, QueueId, std::optional<queue::OffsetReset> reset,
               std::function<void(Result<queue::ReaderOffsets>)> done) override {
    done(readers ? readers(reset) : fail(ReplyCode::not_found, "no queue"));
  }

  std::function<Result<queue::BrowsedPage>(Ordinal from)> pages;  // of whatever queue
  std::function<Result<queue::ReaderOffsets>(std::optional<queue::OffsetReset>)> readers;
  FakeInspector listings;
  std::shared_ptr<service::Broker> serving;
  std::map<MessageId, Bytes> parts;
  std::vector<std::pair<std::string, std::string>> closed;
};

}  // namespace warren::http
