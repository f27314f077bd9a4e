// GroupChannel: one connection's path to the leaders that host Kafka's groups and transactions. A
// command that is sent after the callback of another is never applied before it. Lives on one
// reactor. Callbacks never run within a call, and not after the destructor; they may destroy the
// channel.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "broker/protocols/kafka/groups/group_command.h"
#include "broker/runtime/timer.h"
#include "broker/service/backend/definitions.h"
#include "broker/service/backend/group_key.h"
#include "broker/service/backend/groups.h"
#include "broker/service/callback_guard.h"

namespace warren::kafka {

// These belong to one reactor, and outlive their users.
struct CoordinatorPorts {
  runtime::Scheduler& reactor;
  service::Groups& groups;
  service::Definitions& definitions;
};

class GroupChannel final : private service::GroupSink {
 public:
  using OnOutcome = std::function<void(GroupOutcome)>;
  using OnAnswer = std::function<void(const std::optional<Bytes>&)>;
  using OnDecided = std::function<void(queue::Outcome)>;

  // For any replicated part.
  struct Command {
    queue::PartId part{};
    std::function<std::string(std::uint64_t seen)> encode;  // see GroupCommand::seen
    bool may_conflict = true;                               // its outcome extends a GroupOutcome
    bool may_wait = true;  // for room in the session, while later commands overtake it
  };

  // Longer than an election after a silent failure, and shorter than any usual session timeout.
  static constexpr Milliseconds time_limit{3'000};

  // Called after a command was refused that may have waited while this node was frozen or cut off.
  // The requests behind it are as old, so the client's connection should be closed.
  std::function<void()> on_stale_command;

  explicit GroupChannel(const CoordinatorPorts& ports);

  const catalog::Snapshot& catalog() const { return *ports_.definitions.catalog(); }
  // Sets `catalog_index`, `connection` and `seen`, and resolves write conflicts. After the time
  // limit, the error is coordinator_not_available, and the command may still be applied.
  void send(GroupCommand command, OnOutcome done);
  void send_to(GroupId host, GroupCommand command, OnOutcome done);
  // After the time limit, the outcome is timed_out.
  void send_command(GroupId host, Command command, OnDecided done);
  std::uint64_t connection() const { return key_.value(); }
  // Call it several times a second, and before each request, to notice a freeze of this node.
  void on_tick(BootTime now);
  // Call it if the client's requests may have waited for a long time.
  void on_delay() { stale_until_ = ports_.reactor.now() + time_limit; }
  // `done` gets nothing if no leader has answered within `limit`.
  void ask(GroupId host, std::string query, Milliseconds limit, OnAnswer done);
  void ask_part(GroupId host, queue::PartId part, std::string query, Milliseconds limit,
                OnAnswer done);

 private:
  struct Sent {
    GroupId host;
    Command command;
    OnDecided done;
    BootTime deadline;
    std::uint64_t seen = 0;
  };
  struct Asked {
    OnAnswer done;
    BootTime deadline;
  };

  void submit(std::uint64_t tag);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  void on_outcome(std::uint64_t tag, queue::Outcome outcome);
  void on_answer(std::uint64_t tag, const std::optional<Bytes>& answer);
  void check_for_delay(BootTime deadline);
  void begin_call();
  void expire();

  const CoordinatorPorts ports_;
  service::GroupKey key_;
  std::map<std::uint64_t, Sent> sent_;  // both by tag
  std::map<std::uint64_t, Asked> asked_;
  std::uint64_t last_tag_ = 0;
  BootTime stale_until_{0};  // requests may have waited for a long time
  BootTime ticked_at_;
  runtime::Timer timer_;
  service::CallbackGuard guard_;
};

}  // namespace warren::kafka
