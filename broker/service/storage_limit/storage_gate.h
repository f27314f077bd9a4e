// StorageGate: applies the storage limit of a channel's vhost to its publishes, and charges them to
// the vhost's account until they are decided. Without a limit it only compares a catalog index.
// Owned by the sender; lives on its reactor.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "broker/base/fifo.h"
#include "broker/service/client.h"
#include "broker/service/publish/destinations.h"
#include "broker/service/storage_limit/storage_account.h"

namespace warren::service {

// The reason for PublishResult::over_limit.
inline constexpr std::string_view storage_limit_reason =
    "the vhost has reached its storage limit (max-stored-bytes): consume or delete messages, or "
    "raise the limit";

class StorageGate {
 public:
  explicit StorageGate(Client& client) : client_(client) {}

  // If true, the next publish must wait for when_measured(). Call it before each publish.
  bool must_wait() {
    if (client_.context().catalog().index() != index_) [[unlikely]]
      read_limit();
    return state_ && verdict() == StorageAccount::Verdict::wait;
  }
  void when_measured(runtime::Task resume) const;
  bool is_full() const { return state_ && verdict() == StorageAccount::Verdict::refuse; }
  // Counts a refused publish, and returns error 311. REQUIRES: a publish has found it full.
  Error refuse();

  // Charges a message of `bytes` until on_decided() was called for each group of `to`.
  void charge_publish(const Destinations& to, std::uint64_t bytes) {
    if (state_) [[unlikely]]
      add_publish(to, bytes);
  }
  void on_decided() {
    if (state_) [[unlikely]]
      release_publish();
  }
  // Charges a message to its transaction.
  void charge(StorageCharge& charge, const Destinations& to, std::uint64_t bytes);
  // Charges a piece of a large body until end_upload().
  void charge_piece(const Destinations& to, std::uint64_t bytes);
  void end_upload();
  // The undecided publishes of a channel that closes stay charged while the result exists.
  std::shared_ptr<const void> close();
  void rest();

 private:
  struct State {
    std::shared_ptr<StorageAccount> account;
    std::uint64_t limit_bytes = 0;
    StorageCharge publishes, upload;
    // Of each command, oldest first. Groups answer in any order, so only the sum is exact.
    Fifo<std::uint64_t> sizes;
  };

  StorageAccount::Verdict verdict() const { return state_->account->verdict(state_->limit_bytes); }
  void read_limit();
  void add(StorageCharge& charge, std::uint64_t bytes);
  void add_publish(const Destinations& to, std::uint64_t bytes);
  void release_publish();

  Client& client_;
  CatalogIndex index_;            // at which the limit was read
  std::unique_ptr<State> state_;  // null without a limit
};

}  // namespace warren::service
