// StorageAccounts: this node's account of each vhost with a storage limit. It connects the
// publishers with whoever measures the stored bytes. One for each node; any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/metrics/vhost_storage.h"
#include "broker/runtime/scheduler.h"
#include "broker/service/storage_limit/storage_account.h"

namespace warren::service {

class StorageAccounts {
 public:
  using Accounts = std::map<std::string, std::shared_ptr<StorageAccount>, std::less<>>;
  using Allowances = std::map<std::string, StorageAllowance, std::less<>>;

  // Creates the account if there is none.
  std::shared_ptr<StorageAccount> open(const std::string& vhost);
  Accounts all() const;
  bool is_full(std::string_view vhost) const;
  // As of the last measurement, ordered by vhost.
  std::vector<metrics::VhostStorage> usage() const;

  // Takes no lock while an earlier request is open.
  void request_measurement();
  // Requests a measurement, and posts `resume` to `reactor` when the next one ends.
  void when_measured(runtime::Scheduler& reactor, runtime::Task resume);
  std::uint64_t measurements() const { return measurements_; }

  // The rest is for the measuring side. `request` must only post.
  void on_request(std::function<void()> request);
  // Ends a measurement, which has a result for each vhost with a limit. Requests stay open until
  // then, because that measurement may already satisfy them.
  void set_allowances(Allowances allowances);

 private:
  std::atomic<bool> is_requested_{false};
  std::atomic<std::uint64_t> measurements_{0};
  mutable std::mutex mutex_;
  Accounts accounts_;
  Allowances allowances_;
  std::vector<std::pair<runtime::Scheduler*, runtime::Task>> waiting_;
  std::function<void()> request_;
};

}  // namespace warren::service
