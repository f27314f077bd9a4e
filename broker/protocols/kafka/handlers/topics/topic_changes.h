// Carries out a TopicPlan: checks its permissions, and submits its commands to the catalog. Runs on
// the connection's reactor.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/call.h"
#include "broker/protocols/kafka/handlers/topics/topic_planner.h"

namespace warren::kafka {

// A change that succeeded keeps its command, and every node that routes has applied it.
using TopicsChanged = std::function<void(const std::vector<TopicChange>&)>;

// `connection` yields null once the call has ended. Further commands are then not submitted, and
// `done` is not called. After `timeout_ms`, the changes that are undecided have failed, but may
// still take effect.
void change_topics(std::function<ConnectionContext*()> connection, TopicPlan plan,
                   bool only_validates, std::int32_t timeout_ms, TopicsChanged done);

template <typename Request>
void change_topics(const Call<Request>& call, TopicPlan plan, bool only_validates,
                   TopicsChanged done) {
  std::int32_t timeout_ms = 0;
  if constexpr (requires { call.request().timeout_ms; }) timeout_ms = call.request().timeout_ms;
  change_topics([call] { return call.is_open() ? &call.context() : nullptr; }, std::move(plan),
                only_validates, timeout_ms, std::move(done));
}

inline TopicError error_of(const TopicChange& change) {
  return change ? TopicError() : change.error();
}

// The error for a verdict other than `allowed`.
TopicError access_error_of(Verdict verdict);

}  // namespace warren::kafka
