// Calls: the questions and streams that this node has begun, so that it can end with none of them
// left to come back to what is gone. Owned by Peers; any thread.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>

#include "broker/peers/answers.h"
#include "broker/peers/guard.h"

namespace warren::peers {

class Calls {
 public:
  struct Way {
    std::shared_ptr<grpc::Channel> channel;
    std::string_view method;
    Metadata metadata;
    std::shared_ptr<Challenge> challenge = std::make_shared<Challenge>();  // the channel's
  };

  Calls(Poller& poller, Guard& guard) : poller_(poller), guard_(guard) {}

  void ask(const Way& way, std::string request, Milliseconds time_limit, Replied done);
  // Null: stopped.
  std::shared_ptr<Stream> open(const Way& way, OutgoingStream::Events events);
  // Cancels what is under way, and waits for its end.
  void stop();

 private:
  void ask(const Way& way, const grpc::ByteBuffer& request,
           std::chrono::system_clock::time_point deadline, Replied done);
  bool begin(const void* call, std::function<void()> cancel);
  void end(const void* call);

  Poller& poller_;
  Guard& guard_;
  std::mutex mutex_;
  std::condition_variable none_left_;
  std::map<const void*, std::function<void()>> cancels_;
  bool stopped_ = false;
};

}  // namespace warren::peers
