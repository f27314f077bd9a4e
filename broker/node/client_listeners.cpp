#include "broker/node/client_listeners.h"

#include <algorithm>

#include "broker/net/listener.h"
#include "broker/net/login_budget.h"
#include "broker/runtime/descriptor_plan.h"
#include "broker/runtime/log.h"
#include "broker/service/reactor_contexts.h"

namespace warren {

std::shared_ptr<net::ConnectionLimiter> make_client_limiter(std::uint64_t max_connections,
                                                            std::uint64_t descriptor_limit) {
  const runtime::DescriptorPlan plan(descriptor_limit);
  if (max_connections > plan.clients)
    runtime::log_info(
        "client connections are limited to {}, because this process may open only {} files. For "
        "more, raise LimitNOFILE or 'ulimit -Hn'",
        plan.clients, descriptor_limit);
  return std::make_shared<net::ConnectionLimiter>(
      static_cast<std::uint32_t>(std::min(max_connections, plan.clients)),
      static_cast<std::uint32_t>(plan.refused));
}

// A watermark that is set very low to block publishers must not slow down logins.
std::vector<std::shared_ptr<net::LoginBudget>> make_login_budgets(
    const service::ReactorContexts& contexts) {
  static constexpr std::uint64_t min_watermark = 64u << 20;
  std::vector<std::shared_ptr<net::LoginBudget>> budgets;
  budgets.reserve(contexts.all().size());
  for (const std::shared_ptr<service::ReactorContext>& context : contexts.all())
    budgets.push_back(std::make_shared<net::LoginBudget>(
        context->reactor(), [memory = context->memory(), reactors = contexts.all().size()] {
          return std::max(memory->watermark(), min_watermark) / reactors;
        }));
  return budgets;
}

void ClientListeners::remove(const std::shared_ptr<net::Listener>& listener) {
  std::erase(listeners_, listener);
  ClientListeners removed;
  removed.add(listener);
  removed.drain();
}

void ClientListeners::suspend() {
  for (const std::shared_ptr<net::Listener>& listener : listeners_) {
    const auto suspended = std::make_shared<std::promise<void>>();
    listener->suspend([suspended] { suspended->set_value(); });
    suspended->get_future().wait();
  }
}

Result<void> ClientListeners::resume() {
  for (const std::shared_ptr<net::Listener>& listener : listeners_) {
    const auto resumed = std::make_shared<std::promise<Result<void>>>();
    listener->resume([resumed](const Result<void>& result) { resumed->set_value(result); });
    if (Result<void> result = resumed->get_future().get(); !result) {
      suspend();
      return result;
    }
  }
  return {};
}

std::vector<std::future<void>> ClientListeners::begin_drain() {
  std::vector<std::future<void>> futures;
  for (const std::shared_ptr<net::Listener>& listener : listeners_) {
    const auto drained = std::make_shared<std::promise<void>>();
    futures.push_back(drained->get_future());
    listener->drain([drained] { drained->set_value(); });
  }
  return futures;
}

void ClientListeners::drain() {
  for (const std::future<void>& drained : begin_drain())
    drained.wait();
}

void ClientListeners::drain_within(std::chrono::nanoseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (const std::future<void>& drained : begin_drain())
    drained.wait_until(deadline);
}

}  // namespace warren
