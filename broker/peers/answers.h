// Answers: who on this node answers which question (questions.h). Each part registers its own as it
// starts. Any thread.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace warren::peers {

// Once, on any thread. Nothing: there is no answer.
using Replied = std::function<void(std::optional<std::string> octets)>;

template <typename Question>
using Respond = std::function<void(const typename Question::Reply&)>;

class Answers {
 public:
  // The handler is called on any thread, and must not wait. It responds once, perhaps later.
  template <typename Question>
  void on(std::function<void(typename Question::Request, Respond<Question>)> handler) {
    add(Question::method, [handler = std::move(handler)](const std::string& octets, Replied done) {
      typename Question::Request request;
      if (!request.ParseFromString(octets)) return done(std::nullopt);
      handler(std::move(request),
              [done = std::move(done)](const auto& reply) { done(reply.SerializeAsString()); });
    });
  }
  // `done` comes also where no handler is there yet.
  void answer(std::string_view method, const std::string& request, Replied done) const;
  void clear();

 private:
  using Handler = std::function<void(const std::string&, Replied)>;
  void add(std::string_view method, Handler handler);

  mutable std::mutex mutex_;
  std::map<std::string_view, Handler> handlers_;
};

}  // namespace warren::peers
