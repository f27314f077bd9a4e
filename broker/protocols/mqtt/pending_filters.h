// PendingFilters: the topic filters of the node's SUBSCRIBE packets that have no SUBACK yet. A
// matching PUBLISH waits for them, so that it does not overtake the subscription's commit. Each
// reactor has a copy, which its connections share.
// docs/internals/decisions/0030-mqtt-subscriptions.md.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/runtime/timer.h"

namespace warren::mqtt {

// Each publish is compared with all pending filters, so further ones are not recorded.
constexpr std::size_t max_pending_filters = 32;
// Enough for a commit in a healthy cluster.
constexpr Milliseconds max_pending_time{100};

struct RequestedFilters {
  std::string vhost;
  std::vector<std::string> filters;  // valid, and without a $share prefix
};

class PendingFilters {
 public:
  using Copies = std::vector<std::shared_ptr<PendingFilters>>;

  // Keeps filters pending on all reactors until it is destroyed, for at most max_pending_time.
  class Registration {
   public:
    Registration(PendingFilters& local, RequestedFilters request);
    ~Registration() { withdraw(); }

   private:
    void withdraw();

    PendingFilters& local_;
    std::shared_ptr<const RequestedFilters> request_;  // null once withdrawn
    runtime::Timer expiry_;
  };

  // Returns one copy for each reactor. Any thread.
  static Copies create(const std::vector<runtime::Scheduler*>& reactors);
  explicit PendingFilters(runtime::Scheduler& reactor) : reactor_(reactor) {}

  runtime::Scheduler& reactor() const { return reactor_; }
  bool empty() const { return entries_.empty(); }
  std::size_t room() const { return max_pending_filters - entries_.size(); }
  bool matches(std::string_view vhost, std::string_view topic) const;
  // Returns the number of matching filters. `removed` is called once for each of them, and must not
  // use this object.
  std::size_t watch(std::string_view vhost, std::string_view topic,
                    const std::function<void()>& removed);

 private:
  using Request = std::shared_ptr<const RequestedFilters>;
  struct Entry {
    Request request;
    std::string_view filter;  // points into the request
    std::vector<std::function<void()>> watchers;

    bool matches(std::string_view vhost, std::string_view topic) const;
  };

  void change_all_copies(void (PendingFilters::*change)(const Request&), const Request& request);
  void add(const Request& request);
  void remove(const Request& request);

  runtime::Scheduler& reactor_;
  std::vector<std::weak_ptr<PendingFilters>> other_copies_;
  std::vector<Entry> entries_;
};

}  // namespace warren::mqtt
