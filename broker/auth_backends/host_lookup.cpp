#include "broker/auth_backends/host_lookup.h"

#include <netdb.h>
#include <pthread.h>
#include <sys/socket.h>

#include <array>
#include <cstddef>
#include <cstring>
#include <future>
#include <list>
#include <mutex>
#include <utility>

#include "storage/thread/thread.h"

namespace warren::auth_backends {

namespace {

// The query of an older lookup may have been lost, so a caller starts another.
constexpr std::chrono::seconds lookup_sharing_time{1};
constexpr std::size_t max_lookups_per_host = 8;
constexpr std::size_t max_host_lookups = 64;  // each has a thread and a socket

Result<HostAddresses> get_host_addresses(const std::string& host, std::uint16_t port, int flags) {
  const addrinfo hints{.ai_flags = flags, .ai_socktype = SOCK_STREAM};
  addrinfo* first = nullptr;
  const int code = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &first);
  if (code != 0) return outage("cannot resolve its name: {}", ::gai_strerror(code));
  return HostAddresses(first, ::freeaddrinfo);
}

class HostLookups {
 public:
  using Future = std::shared_future<Result<HostAddresses>>;

  // The future is not valid if too many lookups are running, or no thread can be started.
  Future start_or_join(const std::string& host, std::uint16_t port) {
    const std::lock_guard lock(mutex_);
    const Lookup* newest = nullptr;
    std::size_t count = 0;
    for (const Lookup& lookup : running_) {
      if (lookup.host != host || lookup.port != port) continue;
      newest = &lookup;
      ++count;
    }
    const Deadline now = Deadline::clock::now();
    if (count >= max_lookups_per_host || running_.size() >= max_host_lookups ||
        (newest != nullptr && now - newest->started_at < lookup_sharing_time))
      return newest != nullptr ? newest->addresses : Future();
    std::promise<Result<HostAddresses>> promise;
    const auto lookup =
        running_.insert(running_.end(), {host, port, now, promise.get_future().share()});
    auto task = [this, lookup, promise = std::move(promise)]() mutable {
      run(lookup, std::move(promise));
    };
    if (storage::Thread::start_detached(std::move(task))) return lookup->addresses;
    running_.erase(lookup);
    return {};
  }

 private:
  struct Lookup {
    std::string host;
    std::uint16_t port = 0;
    Deadline started_at;
    Future addresses;
  };

  void run(std::list<Lookup>::iterator lookup, std::promise<Result<HostAddresses>> promise) {
    pthread_setname_np(pthread_self(), "auth_lookup");
    promise.set_value(get_host_addresses(lookup->host, lookup->port, 0));
    const std::lock_guard lock(mutex_);
    running_.erase(lookup);
  }

  std::mutex mutex_;
  std::list<Lookup> running_;  // the oldest first
};

}  // namespace

Result<HostAddresses> look_up_host(const std::string& host, std::uint16_t port, Deadline deadline) {
  if (auto literal = get_host_addresses(host, port, AI_NUMERICHOST)) return literal;
  // Never destroyed, because its threads may outlast main().
  static HostLookups& lookups = *new HostLookups();
  const HostLookups::Future addresses = lookups.start_or_join(host, port);
  if (!addresses.valid())
    return outage(
        "cannot start another lookup of its name: check the name servers in /etc/resolv.conf, and "
        "the limit of processes");
  if (addresses.wait_until(deadline) != std::future_status::ready)
    return outage("cannot resolve its name in time: check the name servers in /etc/resolv.conf");
  return addresses.get();
}

std::vector<std::string> numeric_hosts_of(const HostAddresses& addresses) {
  std::vector<std::string> hosts;
  for (const addrinfo* address = addresses.get(); address != nullptr; address = address->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(address->ai_addr, address->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0)
      hosts.emplace_back(text.data(), std::strcspn(text.data(), "%"));
  }
  return hosts;
}

}  // namespace warren::auth_backends
