#include "broker/service/storage_limit/storage_accounts.h"

namespace warren::service {

std::shared_ptr<StorageAccount> StorageAccounts::open(const std::string& vhost) {
  const std::lock_guard lock(mutex_);
  std::shared_ptr<StorageAccount>& account = accounts_[vhost];
  if (!account) account = std::make_shared<StorageAccount>();
  return account;
}

StorageAccounts::Accounts StorageAccounts::all() const {
  const std::lock_guard lock(mutex_);
  return accounts_;
}

bool StorageAccounts::is_full(std::string_view vhost) const {
  const std::lock_guard lock(mutex_);
  const auto found = allowances_.find(vhost);
  return found != allowances_.end() && found->second.is_full;
}

std::vector<metrics::VhostStorage> StorageAccounts::usage() const {
  const std::lock_guard lock(mutex_);
  std::vector<metrics::VhostStorage> rows;
  rows.reserve(allowances_.size());
  for (const auto& [vhost, allowance] : allowances_)
    rows.push_back({vhost, allowance.stored_bytes, allowance.limit_bytes, allowance.is_full,
                    accounts_.at(vhost)->refusals()});
  return rows;
}

void StorageAccounts::request_measurement() {
  if (is_requested_ || is_requested_.exchange(true)) return;
  const std::lock_guard lock(mutex_);
  if (request_) request_();
}

void StorageAccounts::when_measured(runtime::Scheduler& reactor, runtime::Task resume) {
  {
    const std::lock_guard lock(mutex_);
    waiting_.emplace_back(&reactor, std::move(resume));
  }
  request_measurement();
}

void StorageAccounts::on_request(std::function<void()> request) {
  const std::lock_guard lock(mutex_);
  request_ = std::move(request);
}

// An account that a channel holds is kept, because that channel may know of a newer limit.
void StorageAccounts::set_allowances(Allowances allowances) {
  const std::lock_guard lock(mutex_);
  allowances_ = std::move(allowances);
  for (const auto& [vhost, allowance] : allowances_) {
    std::shared_ptr<StorageAccount>& account = accounts_[vhost];
    if (!account) account = std::make_shared<StorageAccount>();
    account->set(allowance);
  }
  std::erase_if(accounts_, [this](const auto& item) {
    if (allowances_.contains(item.first)) return false;
    item.second->set({.limit_bytes = UINT64_MAX});
    return item.second.use_count() == 1;
  });
  ++measurements_;
  is_requested_ = false;
  for (auto& [reactor, resume] : std::exchange(waiting_, {}))
    reactor->post(std::move(resume));
}

}  // namespace warren::service
