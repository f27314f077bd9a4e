// ArchiveVerifier: verifies one archive at a time, on a thread that exists only meanwhile, and
// remembers the latest result. Any thread. Only the destructor blocks: it cancels the verification,
// and waits for the thread.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "broker/bucket/bucket.h"
#include "broker/protocols/http/backup/archive_control.h"
#include "storage/thread/thread.h"

namespace warren {

class ArchiveVerifier {
 public:
  // Called on the verifier's thread. A verification that was cancelled has no result.
  using OnVerified = std::function<void(archive::VerifiedMoment)>;

  explicit ArchiveVerifier(bucket::OpenBucket open_bucket, OnVerified on_verified = nullptr)
      : on_verified_(std::move(on_verified)), open_bucket_(std::move(open_bucket)) {}
  ~ArchiveVerifier() { stop_.request_stop(); }

  // As in http::ArchiveControl.
  Result<http::Verification> start(std::string url, std::optional<std::uint64_t> until_ms);
  std::optional<http::Verification> latest() const;
  bool cancel();

 private:
  bool is_running() const;  // REQUIRES: the mutex is held
  Result<void> verify(bucket::Bucket& bucket, std::optional<std::uint64_t> until_ms,
                      const std::stop_token& stop);
  void finish(const Result<void>& result, bool is_cancelled);

  const OnVerified on_verified_;
  const bucket::OpenBucket open_bucket_;
  mutable std::mutex mutex_;
  std::optional<http::Verification> latest_;
  std::stop_source stop_;   // of the latest verification
  storage::Thread thread_;  // last, because it uses the other fields
};

}  // namespace warren
