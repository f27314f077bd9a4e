// GroupKey: owns a key of Groups. The key is closed at the latest when its owner is destroyed, so
// its sink is never called afterwards. It may outlive the Groups. Lives on their reactor.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "broker/base/done.h"
#include "broker/base/result.h"
#include "broker/service/backend/groups.h"

namespace warren::service {

class GroupKey {
 public:
  GroupKey() = default;
  // `sink` may be null.
  GroupKey(Groups& groups, GroupSink* sink)
      : groups_(&groups), lifetime_(groups.lifetime()), value_(groups.open(sink)) {}
  GroupKey(GroupKey&& other) noexcept { swap(other); }
  GroupKey& operator=(GroupKey&& other) noexcept {
    GroupKey(std::move(other)).swap(*this);
    return *this;
  }
  ~GroupKey() { close(); }

  // The key stays valid as a number after close(). It is 0 if none was opened.
  std::uint64_t value() const { return value_; }
  explicit operator bool() const { return value_ != 0; }

  // See Groups::close(). `done` is dropped if the key is not open, or the reactor has stopped.
  void close(Done<void> done) {
    if (!std::exchange(lifetime_, {}).expired()) groups_->close(value_, std::move(done));
  }
  void close() {
    close([](const Result<void>&) {});
  }

 private:
  void swap(GroupKey& other) noexcept {
    std::swap(groups_, other.groups_);
    std::swap(lifetime_, other.lifetime_);
    std::swap(value_, other.value_);
  }

  Groups* groups_ = nullptr;
  std::weak_ptr<const void> lifetime_;
  std::uint64_t value_ = 0;
};

}  // namespace warren::service
