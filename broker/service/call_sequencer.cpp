#include "broker/service/call_sequencer.h"

#include <fmt/format.h>

namespace warren::service {

std::uint64_t CallSequencer::begin(std::string_view call) {
  CHECK(!busy_, "{} while {} waits", call, call_);
  busy_ = true;
  call_ = call;
  prolong();
  client_.batch().flush();
  return ++wait_;
}

bool CallSequencer::end(std::uint64_t wait) {
  if (!busy_ || wait != wait_) return false;
  busy_ = false;
  client_.work_budget().touch();
  return true;
}

void CallSequencer::tell(const Result<void>& result) {
  if (!result) sink_.on_refused(result.error(), ChannelSink::Cause::call);
  if (is_open() && !busy_) sink_.on_ready();
}

Result<void> CallSequencer::after_decided(std::string_view call, Step rest) {
  if (undecided_ == 0) return rest();
  when_decided_ = wait(call, std::move(rest));
  return {};
}

void CallSequencer::run_if_decided() {
  if (undecided_ == 0 && when_decided_) std::exchange(when_decided_, nullptr)();
}

Result<void> CallSequencer::after_routable(std::string_view call, Step rest) {
  if (client_.work_budget().may_route()) return rest();
  when_routable_ = wait(call, std::move(rest));
  client_.await_routable();
  return {};
}

void CallSequencer::run_if_routable() {
  if (!when_routable_) return;
  if (!client_.work_budget().may_route()) return client_.await_routable();
  std::exchange(when_routable_, nullptr)();
}

void CallSequencer::prolong() {
  deadline_ = client_.context().reactor().now() + client_.context().settings().synchronous_timeout;
}

void CallSequencer::on_tick(BootTime now) {
  if (!busy_ || now < deadline_) return;
  abandon();
  tell(fail(
      ReplyCode::internal_error,
      fmt::format("{}: the cluster did not answer in time, so the outcome is unknown", call_)));
}

void CallSequencer::abandon() {
  busy_ = false;
  when_decided_ = when_routable_ = nullptr;
}

void CallSequencer::close() {
  abandon();
  guard_.cut();
}

}  // namespace warren::service
