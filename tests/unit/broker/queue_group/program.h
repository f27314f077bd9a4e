// Program: a test client that uses a QueueSession as a node does, and records its notifications.
#pragma once

#include <deque>
#include <functional>
#include <map>

#include "broker/base/done.h"
#include "broker/queue_group/session/queue_session.h"

namespace warren::queue_group {

struct Told {
  std::deque<session::ToHost> to_host;
  std::vector<queue::CommandOutcome> outcomes;
  std::vector<queue::Delivery> deliveries;
  std::vector<std::uint64_t> channels;  // the channel of each group of deliveries
  std::vector<ConsumerNumber> cancelled;
  std::vector<queue::Held> refused;
  std::vector<Ordinal> positions;
  int seeks = 0, writable = 0, ended = 0;
};

class Program : private Notifications, public QueueSession {
 public:
  using Commands = std::vector<queue::ClientCommand>;
  using Then = std::function<void()>;

  Program(SessionId id, SessionConfig config, Told& told, Incarnation host = {})
      : QueueSession(GroupId(1), id, std::move(config), *this, host), told_(told) {}

  void submit(Commands commands, BootTime now) {
    QueueSession::submit(std::move(commands), Together::no, now);
  }
  void submit_whole(Commands commands, BootTime now) {
    QueueSession::submit(std::move(commands), Together::yes, now);
  }
  template <typename Asked>
  void ask(const Asked& question, const Done<typename Asked::Answer>& done, BootTime now) {
    const auto answered = [done](Result<Answer> any) {
      if (!any) return done(std::unexpected(any.error()));
      done(std::get<typename Asked::Answer>(*std::move(any)));
    };
    QueueSession::ask(question, ticket(answered), now);
  }
  void ask(const AnyQuery& question, const Then& then, BootTime now) {
    QueueSession::ask(question, ticket(then), now);
  }
  void ask_any(const AnyQuery& question, const Done<Answer>& done, BootTime now) {
    QueueSession::ask(question, ticket(done), now);
  }
  void close(std::uint64_t key, const Then& then, BootTime now) {
    QueueSession::close(key, ticket(then), now);
  }
  void when_decided(const Then& then, Milliseconds limit, BootTime now) {
    await_decided(ticket(then), limit, now);
  }

  void turn(BootTime now) {
    const SessionReady ready = QueueSession::turn(now);
    append(told_.to_host, ready.messages);
    told_.seeks += ready.seek ? 1 : 0;
    told_.ended += ready.ended ? 1 : 0;
    for (const Notification& item : std::exchange(items, {}))
      std::visit([&](const auto& what) { hear(item.key, what); }, item.what);
  }

 private:
  static void append(auto& to, const auto& more) { to.insert(to.end(), more.begin(), more.end()); }
  Ticket ticket(const Done<Answer>& done) {
    asked_[++last_] = done;
    return {0, last_};
  }
  Ticket ticket(const Then& then) {
    return ticket([then](const Result<Answer>&) { then(); });
  }
  void hear(std::uint64_t, const notification::Outcomes& some) {
    append(told_.outcomes, some.outcomes);
  }
  void hear(std::uint64_t key, const notification::Delivered& some) {
    told_.channels.push_back(key);
    append(told_.deliveries, some.deliveries);
  }
  void hear(std::uint64_t, const notification::Answered& one) {
    std::exchange(asked_.at(one.number), nullptr)(one.answer);
  }
  void hear(std::uint64_t, const notification::Cancelled& one) {
    told_.cancelled.push_back(one.consumer);
  }
  void hear(std::uint64_t, const notification::Refused& some) { append(told_.refused, some.held); }
  void hear(std::uint64_t, const notification::Positioned& one) {
    told_.positions.push_back(one.next);
  }
  void hear(std::uint64_t, const notification::Room& room) {
    told_.writable += room.writable ? 1 : 0;
  }

  Told& told_;
  std::map<std::uint64_t, Done<Answer>> asked_;
  std::uint64_t last_ = 0;
};

}  // namespace warren::queue_group
