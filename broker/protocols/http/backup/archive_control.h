// ArchiveControl: what the HTTP API can do with the continuous archive. The node implements it. Any
// thread; no call blocks, and `done` may run on any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/archive/archiver.h"
#include "broker/archive/status.h"
#include "broker/base/done.h"

namespace warren::http {

// A check of every object that a restore of one moment needs.
struct Verification {
  enum class State : std::uint8_t { running, passed, failed };

  std::uint64_t id = 0;  // random, so that a client notices another node's verification
  State state = State::running;
  std::string url, error;
  // These three are set once the moment is found.
  std::uint64_t moment_ms = 0;
  std::string cluster_name;
  std::vector<archive::Gap> gaps;
  std::uint64_t bytes = 0, total_bytes = 0, objects = 0, total_objects = 0;
};

class ArchiveControl {
 public:
  virtual ~ArchiveControl() = default;

  // As in archive::Archiver. They fail with 541 while the node starts, and once it stops.
  virtual Result<archive::Status> status() const = 0;
  virtual void start_archive(archive::StartOrder order, Done<void> done) = 0;
  virtual void stop_archive(Done<void> done) = 0;

  // Fails with resource_locked while another one runs on this node.
  virtual Result<Verification> start_verification(std::string url,
                                                  std::optional<std::uint64_t> until_ms) = 0;
  virtual std::optional<Verification> latest_verification() const = 0;
  virtual bool cancel_verification() = 0;  // false if none runs
};

}  // namespace warren::http
