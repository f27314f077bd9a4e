// LogProducer: one connection of a named producer. It asks for its sequence, resumes there or a
// little earlier, and keeps several frames under way. The first failure ends it, as it ends a
// service::LogWriter. Kept by its Process.
#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "broker/service/log/frame_builder.h"
#include "tests/simulation/cluster.h"
#include "tests/simulation/log/log_checker.h"

namespace warren::simulation {

class LogProducer final : private service::GroupSink {
 public:
  LogProducer(World& world, service::Groups& groups, const catalog::QueueInfo& stream,
              LogChecker& checker, std::uint64_t producer);

  // Sends the next frame if there is room.
  void step();
  // Its undecided batches may still be stored, beside those of its successor.
  void close();
  bool is_closed() const { return is_closed_; }

 private:
  struct Sent {
    std::uint64_t first = 0, end = 0;  // numbers of records
  };

  void send(service::BuiltBatch batch, std::uint64_t first_record);
  void on_sequence(queue::Outcome outcome);
  void on_batch(const Sent& sent, queue::Outcome outcome);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;

  World& world_;
  service::Groups& groups_;
  LogChecker& checker_;
  const GroupId group_;
  const QueueId stream_;
  const std::uint64_t producer_, key_;
  const std::uint64_t confirmed_before_;  // records, when it asked for its sequence
  service::FrameBuilder builder_;
  std::optional<std::uint64_t> next_entry_;  // empty until the sequence is known
  std::map<std::uint64_t, Sent> undecided_;
  std::uint32_t last_tag_ = 0;
  bool has_failed_ = false, is_closed_ = false;
};

}  // namespace warren::simulation
