#include "broker/service/storage_limit/storage_gate.h"

#include <optional>
#include <string>
#include <utility>

#include "broker/catalog/controls/storage_limit.h"
#include "broker/service/storage_limit/storage_accounts.h"

namespace warren::service {

void StorageGate::read_limit() {
  const catalog::Snapshot& catalog = client_.context().catalog();
  const std::string& vhost = client_.login().vhost();
  index_ = catalog.index();
  const std::optional<std::uint64_t> limit = catalog::storage_limit(catalog, vhost);
  if (!limit) return state_.reset();
  if (!state_) {
    state_ = std::make_unique<State>();
    state_->account = client_.context().storage_accounts()->open(vhost);
  }
  state_->limit_bytes = *limit;
}

void StorageGate::when_measured(runtime::Task resume) const {
  const ReactorContext& context = client_.context();
  context.storage_accounts()->when_measured(context.reactor(), std::move(resume));
}

Error StorageGate::refuse() {
  if (state_) state_->account->count_refusal();
  return {ReplyCode::content_too_large, std::string(storage_limit_reason)};
}

void StorageGate::add(StorageCharge& charge, std::uint64_t bytes) {
  charge.add(state_->account, bytes);
  if (state_->account->wants_measurement())
    client_.context().storage_accounts()->request_measurement();
}

void StorageGate::add_publish(const Destinations& to, std::uint64_t bytes) {
  for (const Target& target : to.groups) {
    state_->sizes.push_back((bytes + catalog::stored_message_overhead_bytes) *
                            target.queues.size());
    add(state_->publishes, state_->sizes.back());
  }
}

// A publish from before the limit was set has no charge.
void StorageGate::release_publish() {
  if (state_->sizes.empty()) return;
  state_->publishes.release(state_->sizes.front());
  state_->sizes.pop_front();
}

void StorageGate::charge(StorageCharge& charge, const Destinations& to, std::uint64_t bytes) {
  if (!state_) return;
  for (const Target& target : to.groups)
    add(charge, (bytes + catalog::stored_message_overhead_bytes) * target.queues.size());
}

void StorageGate::charge_piece(const Destinations& to, std::uint64_t bytes) {
  if (state_) charge(state_->upload, to, bytes);
}

void StorageGate::end_upload() {
  if (state_) state_->upload.release_all();
}

std::shared_ptr<const void> StorageGate::close() {
  end_upload();
  return std::move(state_);
}

void StorageGate::rest() {
  if (state_) state_->sizes.shrink_to_fit();
}

}  // namespace warren::service
