#include "broker/shovel/crew.h"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <deque>
#include <map>

#include "broker/runtime/system_clock.h"
#include "broker/shovel/bridge.h"

namespace warren::shovel {

namespace {

constexpr std::size_t most_bridges = 8;
constexpr std::chrono::milliseconds report_every{100};
// A full queue has no consumer before the turn, and must not hold that up.
constexpr std::chrono::seconds patience_before_turn{3};
// A stream's length counts more than messages, so it only says that there may be more.
constexpr int looks_at_silent_stream = 10;
constexpr std::int32_t lowest_priority = -1'000'000;

struct Visit {
  const Queue* queue = nullptr;
  std::uint64_t messages = 0;
  bool has_rivals = false;
};

}  // namespace

class Crew::Work {
 public:
  Work(Orders orders, Notes& notes) : orders_(std::move(orders)), notes_(notes) {}

  Outcome<> try_vhost(const std::string& vhost) {
    enter(vhost);
    return run(1, [this](Bridge& bridge) { return open(bridge); });
  }

  Outcome<Findings> round(const std::vector<Queue>& queues, const Ways& ways) {
    enter(queues.front().vhost);
    findings_ = {};
    visits_.clear();
    Outcome<> done = run(1, [&](Bridge& bridge) { return survey(bridge, queues, ways); });
    if (done) done = run(bridges_needed(), [&](Bridge& bridge) { return work(bridge, ways); });
    if (follows) keep_bridges(1);
    progress.waiting = 0;
    if (!done) return std::unexpected(done.error());
    return findings_;
  }

  void rest(std::chrono::milliseconds time) {
    for (const auto until = Clock::now() + time; !stopped && Clock::now() < until;)
      turn();
  }

  void go_home() { keep_bridges(0); }

  Progress progress;
  bool stopped = false, follows = false;

 private:
  void keep_bridges(std::size_t count) {
    (void)run(bridges_.size(), [&, at = std::size_t{0}](Bridge& bridge) mutable {
      return leave(at++ < count ? nullptr : &bridge);
    });
    while (bridges_.size() > count)
      bridges_.pop_back();
  }

  // Every stream is visited in every round, mostly in vain.
  std::size_t bridges_needed() {
    const auto is_busy = [this](const Visit& visit) {
      return !follows || !visit.queue->stream || memory_[name_of(*visit.queue)].silent_looks == 0;
    };
    return std::clamp<std::size_t>(std::ranges::count_if(visits_, is_busy), 1, most_bridges);
  }

  void enter(const std::string& vhost) {
    if (orders_.from.vhost != vhost) go_home();
    orders_.from.vhost = orders_.to.vhost = vhost;
  }

  void turn() {
    io_.run_one_for(report_every);
    if (Clock::now() < next_report_) return;
    next_report_ = Clock::now() + report_every;
    stopped |= !orders_.report(progress);
    if (stopped) std::ranges::for_each(bridges_, &Bridge::wind_down);
  }

  // One coroutine on each of so many bridges, until all have ended. The first fault.
  Outcome<> run(std::size_t count, const std::function<asio::awaitable<Outcome<>>(Bridge&)>& task) {
    while (bridges_.size() < count)
      bridges_.emplace_back(io_.get_executor());
    Outcome<> all;
    std::size_t busy = count;
    for (std::size_t at = 0; at < count; ++at)
      asio::co_spawn(io_, task(bridges_[at]), [&](const std::exception_ptr& thrown, Outcome<> one) {
        if (all) all = thrown ? fault("a library has failed") : std::move(one);
        if (!all) visits_.clear();
        --busy;
      });
    while (busy > 0)
      turn();
    return all;
  }

  asio::awaitable<Outcome<>> open(Bridge& bridge) {
    return bridge.open(orders_.from, orders_.to, detour);
  }

  static asio::awaitable<Outcome<>> leave(Bridge* bridge) {
    if (bridge != nullptr) co_await bridge->leave();
    co_return Outcome<>();
  }

  static std::string name_of(const Queue& queue) {
    return fmt::format("queue '{}' in vhost '{}'", queue.name, queue.vhost);
  }

  // RabbitMQ says 404 of a queue whose node is down too, in other words.
  static bool is_gone(const Look& look) {
    return look.refusal == 404 && look.reason.contains("no queue");
  }

  void give_up(const Queue& queue, const std::string& reason) {
    memory_[name_of(queue)].failed = true;
    findings_.failures.push_back(fmt::format("{}: {}", name_of(queue), reason));
  }

  asio::awaitable<Outcome<>> survey(Bridge& bridge, const std::vector<Queue>& queues,
                                    const Ways& ways) {
    if (auto opened = co_await open(bridge); !opened) co_return opened;
    for (const Queue& queue : queues) {
      const Memory memory = memory_[name_of(queue)];
      if (stopped || memory.failed || must_wait(queue, ways) || (memory.put_off && ways.unbound))
        continue;
      const Outcome<Look> look = co_await look_at(bridge.source(), queue.name);
      if (!look) co_return fault("the source: {}", look.error());
      if (look->refusal == 403 || (look->refusal == 404 && !is_gone(*look)))
        give_up(queue, look->reason);
      if (look->refusal != 0) continue;
      const std::uint64_t read =
          queue.stream ? notes_.bookmark(queue).value_or(Bookmark()).next : 0;
      const std::uint64_t messages = look->messages - std::min(look->messages, read);
      progress.waiting += messages;
      if (messages > 0 || queue.stream) visits_.push_back({&queue, messages, look->consumers > 0});
    }
    co_return Outcome<>();
  }

  asio::awaitable<Outcome<>> work(Bridge& bridge, const Ways& ways) {
    // A vhost may limit its connections. The first bridge can do all the work.
    if (auto opened = co_await open(bridge); !opened) {
      if (&bridge == &bridges_.front()) co_return opened;
      co_await bridge.leave();
      co_return Outcome<>();
    }
    while (!visits_.empty() && !stopped) {
      const Visit visit = visits_.front();
      visits_.pop_front();
      const Queue& queue = *visit.queue;
      const std::uint64_t before = memory_[name_of(queue)].moved;
      const Outcome<Ending> ending =
          co_await (queue.stream ? copy(bridge, queue, ways) : bridge.carry(load_of(visit, ways)));
      Memory& memory = memory_[name_of(queue)];
      const bool is_silent = memory.moved == before;
      memory.silent_looks = is_silent ? memory.silent_looks + 1 : 0;
      memory.put_off = ending && *ending != Ending::done;
      if (ending == Ending::refused && queue.buries_refused && !stopped)
        give_up(queue,
                "it is full at the destination, which has dead-lettered copies of those that it "
                "refused");
      findings_.found += visit.messages;
      findings_.missed += visit.messages - std::min(visit.messages, memory.moved - before);
      findings_.left += !queue.stream || !is_silent ||
                        (visit.messages > 0 && memory.silent_looks < looks_at_silent_stream);
      if (ending || ending.error().contains("in exclusive use")) continue;
      if (!bridge.source().is_connected() || !bridge.destination().is_connected())
        co_return fault("{}: {}", name_of(queue), ending.error());
      const Outcome<Look> look = co_await look_at(bridge.source(), queue.name);
      if (!look || !is_gone(*look)) give_up(queue, ending.error());
    }
    co_return Outcome<>();
  }

  std::optional<Clock::duration> patience_with(const Queue& queue) const {
    if (queue.buries_refused) return Clock::duration::zero();  // each try makes a dead letter
    if (follows) return std::nullopt;
    return patience_before_turn;
  }

  Load load_of(const Visit& visit, const Ways& ways) {
    const Queue& queue = *visit.queue;
    return {.queue = queue.name,
            .arguments = {{"x-priority", lowest_priority}},
            .window = orders_.window,
            .limit = visit.messages,
            .until_dry = true,
            .has_rivals = visit.has_rivals,
            .by_get = queue.auto_delete,
            .mandatory = true,
            .patience = patience_with(queue),
            .address =
                [this, &queue, &ways](Message& message) {
                  const auto now =
                      orders_.whole_ttl ? std::nullopt : std::optional(runtime::wall_ms_now());
                  if (!place(message, queue, ways, now)) return false;
                  progress.detoured += message.exchange == detour;
                  return true;
                },
            .count =
                [this, &memory = memory_[name_of(queue)]](std::uint64_t more) {
                  memory.moved += more;
                  progress.moved += more;
                  progress.waiting -= std::min(progress.waiting, more);
                }};
  }

  // A stream forgets nothing for an acknowledgement. Its bookmark stands in for that, and is
  // written before each: so it too is a window behind at most.
  asio::awaitable<Outcome<Ending>> copy(Bridge& bridge, const Queue& stream, const Ways& ways) {
    Bookmark mark = notes_.bookmark(stream).value_or(Bookmark());
    const std::uint64_t in_doubt = mark.sent;
    Outcome<> noted;
    std::uint64_t last_tag = 0;
    const auto write = [&](std::uint64_t sent) {
      mark.sent = std::max(in_doubt, sent);
      return noted = notes_.set(stream, mark);
    };
    Load load = load_of({&stream}, ways);
    load.limit.reset();
    load.arguments = {{"x-stream-offset", static_cast<std::int64_t>(mark.next)}};
    load.address = [&, place = load.address](Message& message) {
      message.offset = offset_of(message);
      message.redelivered = message.offset < in_doubt;
      if (message.offset >= mark.sent && !write(message.offset + orders_.window)) return false;
      return place(message);
    };
    load.note = [&](const Message& last) {
      mark.next = last.offset + 1;
      const std::uint64_t count = last.tag - std::exchange(last_tag, last.tag);
      if (mark.is_new && !notes_.is_turned(stream.vhost)) mark.shared += count;
      return write(std::max(mark.sent, mark.next + orders_.window));
    };
    const Outcome<Ending> ending = co_await bridge.carry(std::move(load));
    if (noted && ending == Ending::done && mark.sent != in_doubt) (void)write(mark.next);
    co_return noted ? ending : std::unexpected(noted.error());
  }

  // Of one queue, from round to round.
  struct Memory {
    std::uint64_t moved = 0;
    int silent_looks = 0;
    bool put_off = false, failed = false;
  };

  Orders orders_;
  Notes& notes_;
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> stays_{io_.get_executor()};
  std::deque<Bridge> bridges_;
  std::deque<Visit> visits_;
  std::map<std::string, Memory> memory_;
  Findings findings_;
  Clock::time_point next_report_;
};

Crew::Crew(Orders orders, Notes& notes) : work_(std::make_unique<Work>(std::move(orders), notes)) {}

Crew::~Crew() = default;

Outcome<> Crew::try_vhost(const std::string& vhost) {
  return work_->try_vhost(vhost);
}

Outcome<Findings> Crew::round(const std::vector<Queue>& queues, const Ways& ways) {
  return work_->round(queues, ways);
}

void Crew::follow() {
  work_->follows = true;
}

void Crew::rest(std::chrono::milliseconds time) {
  work_->rest(time);
}

void Crew::go_home() {
  work_->go_home();
}

const Progress& Crew::progress() const {
  return work_->progress;
}

bool Crew::is_stopped() const {
  return work_->stopped;
}

}  // namespace warren::shovel
