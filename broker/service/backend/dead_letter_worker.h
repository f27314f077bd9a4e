// DeadLetterWorker: forwards the dead letters of the groups that one lane leads. It routes them
// using the node's catalog, records their death in their headers, and publishes them through the
// node's own sessions. Queries about prepared messages take the same path. Lives on the lane's
// reactor; owned by ReactorEventSink. docs/internals/decisions/0008-dead-letters.md.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "broker/queue_group/dead_letter_job.h"
#include "broker/service/backend/dead_letter_address.h"
#include "broker/service/backend/definitions.h"
#include "broker/service/backend/group_key.h"
#include "broker/service/backend/groups.h"

namespace warren::service {

class DeadLetterWorker final : private GroupSink {
 public:
  using Answer = std::function<void(GroupId source, std::vector<queue_group::DeadLetterAnswer>)>;

  // Groups and definitions outlive the worker; `answer` is called on its reactor.
  DeadLetterWorker(Groups& groups, Definitions& definitions, Answer answer);

  // Call on the reactor. Each letter gets exactly one answer, with no time limit. The caller must
  // limit the number of letters in flight.
  void take(GroupId source, std::vector<queue_group::DeadLetterJob> letters);

 private:
  struct Waiting {
    GroupId source;
    queue_group::DeadLetterJob job;
  };
  // A letter whose body is sent ahead in parts.
  struct Upload {
    Waiting letter;
    AddressedLetter to;
    std::uint32_t number = 0;  // of the first target's upload; each has its own
    std::size_t sent = 0;      // parts
    std::uint64_t octets = 0;
    std::size_t awaited = 0;  // local groups that have not applied the last part
  };
  struct UnderWay {
    GroupId source;
    queue_group::DeadLetterAnswer answer;
    bool retained = false;
    std::vector<AddressedLetter::Target> targets;
    std::size_t left = 0;  // targets without an outcome
  };

  void route_all();
  void tell_cycles(const queue_group::DeadLetterJob& job, std::span<const QueueId> targets);
  void start(Waiting letter);
  void publish(const Waiting& letter, AddressedLetter to, const Upload* upload);
  // Whether the target has accepted the letter, or does not need to.
  static bool has_it(const UnderWay& letter, const AddressedLetter::Target& target,
                     queue::OutcomeCode code);
  void fetch_part(std::uint32_t upload);
  void on_part(std::uint32_t upload, const Result<std::optional<Bytes>>& octets);
  queue::UploadId upload_id(const Upload& upload, std::size_t target) const {
    return queue::upload_of(key_.value(), upload.number + static_cast<std::uint32_t>(target));
  }
  void on_part_decided(std::uint32_t upload);
  void await_room(std::uint32_t upload);
  void end_upload(std::uint32_t upload);
  void give_up(std::uint32_t upload);
  void answer(GroupId source, queue_group::DeadLetterAnswer answer);
  void send_answers();

  // GroupSink
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;

  Groups& groups_;
  Definitions& definitions_;
  const Answer answer_;
  GroupKey key_;
  std::deque<Waiting> unrouted_;  // waiting for the routing lease
  bool awaits_lease_ = false;
  std::set<std::pair<QueueId, QueueId>> told_cycles_;  // (source, target)
  std::map<std::uint32_t, Upload> uploads_;            // by number
  std::uint64_t last_tag_ = 0;  // of a letter; its targets have the tags that follow it
  std::uint32_t last_upload_ = 0;
  // By the tag of the first target.
  std::map<std::uint64_t, UnderWay> under_way_;
  std::map<GroupId, std::vector<queue_group::DeadLetterAnswer>> answers_;
};

}  // namespace warren::service
