// StorageAccount: the bytes that this node has admitted for one vhost with a storage limit, and how
// many more it may admit. Shared by all reactors, without a lock.
// docs/internals/decisions/0045-pauses-and-storage-limits.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

namespace warren::service {

// The result of one measurement for one vhost.
struct StorageAllowance {
  std::uint64_t limit_bytes = 0, stored_bytes = 0;
  // Values of StorageAccount::admitted(): when to measure again, and when to stop admitting.
  std::uint64_t renew_at = 0, admit_below = 0;
  bool is_full = false;

  // If false, publishes wait for another measurement.
  bool is_decided() const { return is_full || admit_below > 0; }
};

class StorageAccount {
 public:
  enum class Verdict : std::uint8_t { admit, wait, refuse };

  // `limit_bytes` is the limit in the caller's catalog.
  Verdict verdict(std::uint64_t limit_bytes) const {
    if (limit_bytes_ != limit_bytes) return Verdict::wait;
    if (admitted_ < admit_below_) return Verdict::admit;
    return is_full_ ? Verdict::refuse : Verdict::wait;
  }
  bool wants_measurement() const { return admitted_ >= renew_at_; }
  void set(const StorageAllowance& allowance) {
    admit_below_ = allowance.admit_below;
    renew_at_ = allowance.renew_at;
    is_full_ = allowance.is_full;
    limit_bytes_ = allowance.limit_bytes;
  }

  // These only grow. A publish is decided when its queues have stored or dropped it.
  std::uint64_t admitted() const { return admitted_; }
  std::uint64_t decided() const { return decided_; }
  std::uint64_t refusals() const { return refusals_; }
  void count_refusal() { ++refusals_; }

 private:
  friend class StorageCharge;

  std::atomic<std::uint64_t> admitted_{0}, decided_{0}, refusals_{0};
  std::atomic<std::uint64_t> limit_bytes_{UINT64_MAX}, admit_below_{0}, renew_at_{0};
  std::atomic<bool> is_full_{false};
};

// Bytes that were admitted and are not decided yet. Lives on one reactor.
class StorageCharge {
 public:
  StorageCharge() = default;
  StorageCharge(const StorageCharge&) = delete;
  StorageCharge& operator=(const StorageCharge&) = delete;
  ~StorageCharge() { release_all(); }

  void add(const std::shared_ptr<StorageAccount>& account, std::uint64_t bytes) {
    if (!account_) account_ = account;
    account_->admitted_ += bytes;
    bytes_ += bytes;
  }
  // REQUIRES: that many bytes are charged.
  void release(std::uint64_t bytes) {
    account_->decided_ += bytes;
    bytes_ -= bytes;
  }
  void release_all() {
    if (account_) release(bytes_);
    account_.reset();
  }

 private:
  std::shared_ptr<StorageAccount> account_;
  std::uint64_t bytes_ = 0;
};

}  // namespace warren::service
