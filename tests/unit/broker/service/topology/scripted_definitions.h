// ScriptedDefinitions: a catalog that keeps each command until the test decides what becomes of it.
// Owned by the test; lives on its thread.
#pragma once

#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "broker/service/backend/definitions.h"
#include "tests/support/fake_catalog.h"

namespace warren::service {

class ScriptedDefinitions final : public Definitions, public tests::FakeCatalog {
 public:
  NodeId self() const override { return NodeId(1); }
  const std::shared_ptr<const catalog::Snapshot>& catalog() const override { return snapshot_; }
  bool may_route() const override { return routable; }
  void when_routable(std::function<void()> resume) override { waiting.push_back(resume); }
  void define(catalog::Command command, Done<catalog::Outcome> done) override {
    pending.emplace_back(std::move(command), std::move(done));
  }
  void delete_queue(QueueId queue, bool, bool, Done<std::uint64_t> done) override {
    define(catalog::DeleteQueue{queue}, [done](const auto& deleted) {
      if (!deleted) return done(std::unexpected(deleted.error()));
      done(0);
    });
  }

  // Fails the oldest command, and returns it.
  catalog::Command fail_next(ReplyCode code = ReplyCode::internal_error) {
    const auto [command, done] = pending.at(0);
    pending.pop_front();
    done(fail(code, "no answer"));
    return command;
  }
  void recover() {
    routable = true;
    for (const auto& resume : std::exchange(waiting, {}))
      resume();
    while (!pending.empty()) {
      const auto [command, done] = pending.front();
      pending.pop_front();
      done(apply(command));
    }
  }

  bool routable = true;
  std::vector<std::function<void()>> waiting;
  std::deque<std::pair<catalog::Command, Done<catalog::Outcome>>> pending;
};

}  // namespace warren::service
