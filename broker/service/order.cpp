#include "broker/service/order.h"

#include <fmt/format.h>

namespace warren::service {

std::uint64_t Order::begin(std::string_view call) {
  CHECK(!busy_, "{} while {} waits", call, call_);
  busy_ = true;
  lenient_ = false;
  call_ = call;
  prolong();
  client_.batch().flush();
  return ++wait_;
}

bool Order::end(std::uint64_t wait) {
  if (!busy_ || wait != wait_) return false;
  busy_ = false;
  client_.turn().touch();
  return true;
}

void Order::tell(const Result<void>& result) {
  if (!result) sink_.on_refused(result.error(), ConversationSink::Cause::call);
  if (is_open() && !busy_) sink_.on_ready();
}

Result<void> Order::after_decided(std::string_view call, Step rest) {
  if (undecided_ == 0) return rest();
  when_decided_ = wait(call, std::move(rest));
  return {};
}

void Order::run_if_decided() {
  if (undecided_ == 0 && when_decided_) std::exchange(when_decided_, nullptr)();
}

void Order::prolong() {
  deadline_ = client_.broker().reactor().now() + client_.broker().settings().synchronous_timeout;
}

void Order::go_on_after(Milliseconds time) {
  if (!when_decided_) return;
  lenient_ = true;
  deadline_ = client_.broker().reactor().now() + time;
}

void Order::on_tick(BootTime now) {
  if (!busy_ || now < deadline_) return;
  if (lenient_) return std::exchange(when_decided_, nullptr)();
  abandon();
  tell(fail(ReplyCode::internal_error,
            fmt::format("{}: the cluster did not answer in time", call_)));
}

void Order::abandon() {
  busy_ = false;
  when_decided_ = nullptr;
}

void Order::close() {
  abandon();
  life_.cut();
}

}  // namespace warren::service
