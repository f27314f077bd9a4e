// CallSequencer: decides when the next call on a channel may run. Only one call at a time waits for
// the cluster, and some calls wait for earlier commands. It also assigns the ids of the channel's
// commands and uploads. Owned by the channel; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include "broker/base/done.h"
#include "broker/queue/client_command.h"
#include "broker/service/callback_guard.h"
#include "broker/service/client.h"
#include "broker/service/sinks.h"
#include "broker/service/stats/channel_stats.h"

namespace warren::service {

// A channel call returns its error if that is known immediately. Otherwise it invokes its Then on
// success, possibly before returning. Until then the channel is busy, and a later error goes to
// ChannelSink::on_refused().
template <typename... Values>
using Then = std::function<void(Values...)>;

// The top three bits of Origin::tag hold the command's purpose. The remaining bits hold a number,
// whose meaning is given below.
enum class Purpose : std::uint64_t {
  none,      // nobody needs its outcome
  returned,  // its group
  publish,   // its PublishTag
  purge,
  part,         // its size in bytes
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

class CallSequencer {
 public:
  // The continuation of a call. It may wait again.
  using Step = std::function<Result<void>()>;

  // `key`: from Groups::open().
  CallSequencer(Client& client, ChannelNumber number, std::uint64_t key, ChannelSink& sink,
                ChannelStats& stats)
      : client_(client), sink_(sink), stats_(stats), number_(number), key_(key) {}

  ChannelNumber number() const { return number_; }
  std::uint64_t key() const { return key_; }
  ChannelSink& sink() const { return sink_; }
  ChannelStats& stats() const { return stats_; }
  queue::Origin origin(Purpose purpose, std::uint64_t number = 0) const {
    return {key_, static_cast<std::uint64_t>(purpose) << purpose_shift | number};
  }
  // Uploads and holds share one counter, because the same command drops both.
  std::uint32_t next_upload() { return ++last_upload_; }

  bool is_open() const { return !guard_.is_cut(); }
  bool is_busy() const { return busy_; }
  // Callbacks wrapped by this guard do nothing once the channel is closed.
  const CallbackGuard& callbacks() const { return guard_; }

  // Submits the pending commands and starts a wait. The returned callback ends the wait and passes
  // its arguments to `rest`. `call` is a literal that names the call in errors.
  template <typename Rest>
  auto wait(std::string_view call, Rest rest) {
    return guard_.guard(
        [this, wait = begin(call), rest = std::move(rest)](auto&&... values) mutable {
          if (end(wait)) tell(rest(std::forward<decltype(values)>(values)...));
        });
  }
  // Like wait(), but an error from the cluster fails the call.
  template <typename T, typename Rest>
  Done<T> answer(std::string_view call, Rest rest) {
    return wait(call, [rest = std::move(rest)](const Result<T>& result) -> Result<void> {
      if (!result) return std::unexpected(result.error());
      return rest(*result);
    });
  }
  // Runs `step`, which checks permissions before it changes anything. If the user's authorizer has
  // yet to decide, it waits for that and runs `step` again, so `step` must own its arguments.
  template <typename Call>
  Result<void> when_authorized(std::string_view call, Call step) {
    if (auto result = client_.login().attempt(std::ref(step))) return *std::move(result);
    client_.login().when_decided(wait(
        call, [this, call, step = std::move(step)] { return when_authorized(call, Step(step)); }));
    return {};
  }
  // Runs `rest` once all publishes and requeues have an outcome, so that a get sees what was
  // published before it.
  Result<void> after_decided(std::string_view call, Step rest);
  // Runs `rest` once the node has its routing lease.
  Result<void> after_routable(std::string_view call, Step rest);
  void run_if_routable();
  // Restarts the timeout of a wait that has made progress.
  void prolong();
  void wait_for_ever() { deadline_ = BootTime::max(); }

  // Counts the publishes and requeues that have no outcome yet.
  void add_undecided(std::size_t commands) { undecided_ += commands; }
  void count_decided() { --undecided_; }
  void run_if_decided();

  void on_tick(BootTime now);
  // Drops the waiting call without answering it.
  void abandon();
  void close();

 private:
  std::uint64_t begin(std::string_view call);
  bool end(std::uint64_t wait);
  void tell(const Result<void>& result);

  Client& client_;
  ChannelSink& sink_;
  ChannelStats& stats_;
  const ChannelNumber number_;
  const std::uint64_t key_;
  std::uint32_t last_upload_ = 0;
  bool busy_ = false;
  std::uint64_t wait_ = 0;  // number of the current or last wait
  std::string_view call_;
  BootTime deadline_{0};
  std::uint64_t undecided_ = 0;
  std::function<void()> when_decided_, when_routable_;
  CallbackGuard guard_;
};

}  // namespace warren::service
