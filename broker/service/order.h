// Order: decides when the next call of one conversation may run. One call at a time waits for the
// cluster, and some calls wait for the commands that went before them. It also names the
// conversation's commands and uploads. Owned by the conversation; its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include "broker/base/done.h"
#include "broker/queue/client_command.h"
#include "broker/service/bookkeeper.h"
#include "broker/service/client.h"
#include "broker/service/lifeline.h"
#include "broker/service/sinks.h"

namespace warren::service {

// A call of a conversation returns its refusal, if it knows one at once. Otherwise it calls its
// Then when it has succeeded, which may be at once. Until then the conversation is busy, and a late
// refusal goes to ConversationSink::on_refused().
template <typename... Values>
using Then = std::function<void(Values...)>;

// Three bits of Origin::tag say what a command is for. The rest is a number.
enum class Purpose : std::uint64_t {
  none,      // nobody needs its outcome
  returned,  // its group
  publish,   // its PublishTag
  purge,
  part,         // its octets
  transaction,  // as Transaction counts
  hold          // its upload's number
};
constexpr unsigned purpose_shift = 61;
constexpr Purpose purpose_of(const queue::Origin& origin) {
  return static_cast<Purpose>(origin.tag >> purpose_shift);
}
constexpr std::uint64_t number_of(const queue::Origin& origin) {
  return origin.tag & ((std::uint64_t{1} << purpose_shift) - 1);
}

class Order {
 public:
  // The rest of a call. It may wait again.
  using Step = std::function<Result<void>()>;

  // `key`: from Groups::open().
  Order(Client& client, ChannelNumber number, std::uint64_t key, ConversationSink& sink,
        Bookkeeper& books)
      : client_(client), sink_(sink), books_(books), number_(number), key_(key) {}

  ChannelNumber number() const { return number_; }
  std::uint64_t key() const { return key_; }
  ConversationSink& sink() const { return sink_; }
  Bookkeeper& books() const { return books_; }
  queue::Origin origin(Purpose purpose, std::uint64_t number = 0) const {
    return {key_, static_cast<std::uint64_t>(purpose) << purpose_shift | number};
  }
  // One counter names uploads and holds, because one command drops both.
  std::uint32_t next_upload() { return ++last_upload_; }

  bool is_open() const { return !life_.is_cut(); }
  bool is_busy() const { return busy_; }
  // Its callbacks do nothing once the conversation is closed.
  const Lifeline& life() const { return life_; }

  // Submits the commands so far and begins to wait. The callback ends the wait and runs `rest` with
  // its arguments. `call` is a literal that names the call in errors.
  template <typename Rest>
  auto wait(std::string_view call, Rest rest) {
    return life_.guard(
        [this, wait = begin(call), rest = std::move(rest)](auto&&... values) mutable {
          if (end(wait)) tell(rest(std::forward<decltype(values)>(values)...));
        });
  }
  // The same where an error of the cluster is the call's refusal.
  template <typename T, typename Rest>
  Done<T> answer(std::string_view call, Rest rest) {
    return wait(call, [rest = std::move(rest)](const Result<T>& result) -> Result<void> {
      if (!result) return std::unexpected(result.error());
      return rest(*result);
    });
  }
  // Runs `rest` when all publishes and returns are decided: a get sees what was published before.
  Result<void> after_decided(std::string_view call, Step rest);
  // The wait has made progress, and gets its full time again.
  void prolong();
  void wait_for_ever() { deadline_ = BootTime::max(); }
  // The wait of after_decided() ends then at the latest, and without an error.
  void go_on_after(Milliseconds time);

  // Publishes and returns.
  void add_undecided(std::size_t commands) { undecided_ += commands; }
  void count_decided() { --undecided_; }
  void run_if_decided();

  void on_tick(BootTime now);
  // The waiting call gets no answer.
  void abandon();
  void close();

 private:
  std::uint64_t begin(std::string_view call);
  bool end(std::uint64_t wait);
  void tell(const Result<void>& result);

  Client& client_;
  ConversationSink& sink_;
  Bookkeeper& books_;
  const ChannelNumber number_;
  const std::uint64_t key_;
  std::uint32_t last_upload_ = 0;
  bool busy_ = false, lenient_ = false;
  std::uint64_t wait_ = 0;  // number of the wait that is on, or of the last one
  std::string_view call_;
  BootTime deadline_{0};
  std::uint64_t undecided_ = 0;
  std::function<void()> when_decided_;
  Lifeline life_;
};

}  // namespace warren::service
