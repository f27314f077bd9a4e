#include "broker/peers/grpc/poller.h"

#include <grpcpp/alarm.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <chrono>

namespace warren::peers {
namespace {

TEST(Poller, ACompletionMayStartAnotherOperationDuringTheStop) {
  grpc_init();  // never shut down, as in Peers
  grpc::ServerBuilder builder;
  Poller poller(builder.AddCompletionQueue());
  poller.start([] { return Milliseconds(10); });
  grpc::Alarm first;
  grpc::Alarm second;
  bool is_complete = false;
  const auto due = std::chrono::system_clock::now() + Milliseconds(100);
  first.Set(poller.queue(), due, poller.tag([&](bool) {
    second.Set(poller.queue(), due, poller.tag([&](bool) { is_complete = true; }));
  }));
  poller.stop();
  EXPECT_TRUE(is_complete);
}

}  // namespace
}  // namespace warren::peers
