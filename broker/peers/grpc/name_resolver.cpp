#include "broker/peers/grpc/name_resolver.h"

#include <netdb.h>
#include <pthread.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <list>
#include <map>
#include <mutex>
#include <utility>

#include "broker/runtime/log.h"

namespace warren::peers {

namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

// A lookup whose packets were lost in an outage waits 5 s before it retries. Further lookups start
// in parallel, so that a changed address is learned soon after the network is back.
constexpr milliseconds lookup_interval{1250};
constexpr int max_lookups_per_name = 4;
constexpr int max_lookups = 64;  // each has a thread and a socket
constexpr std::size_t max_names = 1024;
// How long a query waits for a fresh answer when a cached one exists.
constexpr milliseconds fresh_answer_wait{100};
constexpr milliseconds slow_lookup{2000};

std::string unbracketed_host(const std::string& address) {
  const std::string host = address.substr(0, address.rfind(':'));
  return host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
}

LookupResult get_addresses(const std::string& host, int flags) {
  addrinfo hints{};
  hints.ai_flags = flags;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int code = ::getaddrinfo(host.c_str(), nullptr, &hints, &found); code != 0)
    return {{}, ::gai_strerror(code), code != EAI_NONAME && code != EAI_NODATA};
  LookupResult result;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0)
      result.hosts.emplace_back(text.data());
  }
  ::freeaddrinfo(found);
  return result;
}

// Returns an empty list if the host is a name rather than an IP address.
std::vector<std::string> literal_hosts(const std::string& address) {
  return get_addresses(unbracketed_host(address), AI_NUMERICHOST).hosts;
}

// A gRPC target has one address family, so IPv4 addresses in a mixed list are mapped to IPv6.
std::optional<std::string> target_of(const std::vector<std::string>& hosts,
                                     const std::string& address) {
  if (hosts.empty() || !address.contains(':')) return std::nullopt;
  const bool ipv6 = std::ranges::any_of(hosts, [](const auto& one) { return one.contains(':'); });
  std::string target = ipv6 ? "ipv6:" : "ipv4:";
  for (std::string host : hosts) {
    if (const std::size_t zone = host.find('%'); zone != host.npos) host.insert(zone + 1, "25");
    if (ipv6) host = (host.contains(':') ? "[" : "[::ffff:") + host + "]";
    target += host + address.substr(address.rfind(':')) + ",";
  }
  target.pop_back();
  return target;
}

}  // namespace

LookupResult look_up_host(const std::string& host) {
  return get_addresses(host, 0);
}

struct NameResolver::State {
  struct Name {
    std::vector<std::string> hosts;
    int running = 0;
    Clock::time_point started{};   // of the newest lookup
    Clock::time_point answered{};  // start of the lookup that produced `hosts`
    bool warned = false;
  };
  struct Waiter {
    std::string address;
    Clock::time_point due;
    Resolved done;
  };

  explicit State(Lookup given) : lookup(std::move(given)) {}

  // These require the mutex.
  std::optional<std::string> target(const std::string& address) const {
    const auto name = names.find(unbracketed_host(address));
    return name == names.end() ? std::nullopt : target_of(name->second.hosts, address);
  }
  void make_room() {
    if (names.size() < max_names) return;
    const auto age = [](const auto& one) {
      return std::pair(one.second.running > 0, one.second.started);
    };
    names.erase(std::ranges::min_element(names, {}, age));
  }
  void on_result(const std::string& host, Clock::time_point started, LookupResult result);

  const Lookup lookup;
  std::mutex mutex;
  std::condition_variable wake;
  std::map<std::string, Name> names;
  std::list<Waiter> waiters;
  int running = 0;
  bool changed = false;
  bool stopped = false;
};

void NameResolver::State::on_result(const std::string& host, Clock::time_point started,
                                    LookupResult result) {
  if (stopped) return;
  Name& name = names.at(host);
  --name.running;
  --running;
  const auto now = Clock::now();
  const auto took = std::chrono::duration_cast<milliseconds>(now - started);
  const bool troubled = result.temporary || took >= slow_lookup;
  if (!std::exchange(name.warned, troubled) && troubled)
    runtime::log_warning(
        "the lookup of host {} took {} ms{}{}: check the name servers in /etc/resolv.conf", host,
        took.count(), result.error.empty() ? "" : " and failed: ", result.error);
  if (!result.temporary && started >= name.answered) {
    // Name servers rotate their answers, which is no reason to reconnect.
    if (!std::ranges::is_permutation(name.hosts, result.hosts)) {
      name.hosts = std::move(result.hosts);
      changed = true;
    }
    name.answered = started;
  }
  // After a failure, a lookup that is still running may yet succeed.
  if (!result.temporary || name.running == 0)
    for (Waiter& waiter : waiters)
      if (unbracketed_host(waiter.address) == host) waiter.due = now;
  wake.notify_one();
}

NameResolver::NameResolver(std::function<void()> on_change, Lookup lookup)
    : on_change_(std::move(on_change)), state_(std::make_shared<State>(std::move(lookup))) {}

NameResolver::~NameResolver() {
  stop();
}

void NameResolver::stop() {
  {
    const std::lock_guard lock(state_->mutex);
    state_->stopped = true;
  }
  state_->wake.notify_one();
  thread_.join();
  for (const State::Waiter& waiter : std::exchange(state_->waiters, {}))
    waiter.done(std::nullopt);
}

std::optional<std::string> NameResolver::known(const std::string& address) const {
  if (const auto hosts = literal_hosts(address); !hosts.empty()) return target_of(hosts, address);
  const std::lock_guard lock(state_->mutex);
  return state_->target(address);
}

void NameResolver::refresh(const std::string& address) {
  if (!literal_hosts(address).empty()) return;
  const std::lock_guard lock(state_->mutex);
  if (!state_->stopped) start_lookup(unbracketed_host(address));
}

void NameResolver::resolve(const std::string& address, milliseconds time_limit, Resolved done) {
  if (const auto hosts = literal_hosts(address); !hosts.empty())
    return done(target_of(hosts, address));
  std::unique_lock lock(state_->mutex);
  if (!state_->stopped) start_lookup(unbracketed_host(address));
  if (state_->stopped || !thread_) {
    lock.unlock();
    return done(std::nullopt);
  }
  if (state_->target(address)) time_limit = std::min(time_limit / 4, fresh_answer_wait);
  state_->waiters.push_back({address, Clock::now() + time_limit, std::move(done)});
  state_->wake.notify_one();
}

// REQUIRES: the mutex.
void NameResolver::start_lookup(const std::string& host) {
  if (!thread_) thread_ = storage::Thread::start([this] { run(); });
  if (!state_->names.contains(host)) state_->make_room();
  State::Name& name = state_->names[host];
  const auto now = Clock::now();
  if (name.running > 0 && now - name.started < lookup_interval) return;
  if (name.running >= max_lookups_per_name || state_->running >= max_lookups) return;
  const auto look_up = [state = state_, host, now] {
    pthread_setname_np(pthread_self(), "name lookup");
    LookupResult result = state->lookup(host);
    const std::lock_guard lock(state->mutex);
    state->on_result(host, now, std::move(result));
  };
  if (!thread_ || !storage::Thread::start_detached(look_up)) {
    if (!std::exchange(name.warned, true))
      runtime::log_warning("cannot start a thread to look up host {}: raise the limit of processes",
                           host);
    return;
  }
  name.started = now;
  ++name.running;
  ++state_->running;
}

// All callbacks run on this thread, so that none can run after stop().
void NameResolver::run() {
  pthread_setname_np(pthread_self(), "names");
  State& state = *state_;
  std::unique_lock lock(state.mutex);
  while (!state.stopped) {
    const auto first = std::ranges::min_element(state.waiters, {}, &State::Waiter::due);
    if (std::exchange(state.changed, false)) {
      lock.unlock();
      on_change_();
      lock.lock();
    } else if (first == state.waiters.end()) {
      state.wake.wait(lock);
    } else if (const Clock::time_point due = first->due; due > Clock::now()) {
      state.wake.wait_until(lock, due);
    } else {
      const Resolved done = std::move(first->done);
      auto target = state.target(first->address);
      state.waiters.erase(first);
      lock.unlock();
      done(std::move(target));
      lock.lock();
    }
  }
}

}  // namespace warren::peers
