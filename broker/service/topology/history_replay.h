// HistoryReplay: replays the messages kept by an x-recent-history exchange to a newly bound
// destination, oldest first. It reads the hidden queue page by page and publishes only to that
// destination. One per bind; owned by the channel, which may drop it at any time; lives on its
// reactor. docs/internals/decisions/0012-recent-history.md.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/catalog/commands/command.h"
#include "broker/service/backend/definitions.h"
#include "broker/service/backend/group_key.h"
#include "broker/service/backend/groups.h"
#include "broker/service/publish/destinations.h"

namespace warren::service {

class HistoryReplay final : public GroupSink, public std::enable_shared_from_this<HistoryReplay> {
 public:
  struct Source {
    GroupId group;
    QueueId queue;
    std::uint64_t messages = 0;  // that it keeps
  };
  struct Destination {
    std::string vhost, name;
    catalog::DestinationKind kind = catalog::DestinationKind::queue;
  };
  // Gets the number of replayed messages. Error: 541, some group had no leader in time, or the
  // replayed messages have a gap.
  using Done = std::function<void(Result<std::uint64_t>)>;

  // Groups and definitions outlive it. `progress` is called for each page.
  HistoryReplay(Groups& groups, Definitions& definitions, Source source, Destination destination,
                std::function<void()> progress, Done done);
  HistoryReplay(const HistoryReplay&) = delete;
  HistoryReplay& operator=(const HistoryReplay&) = delete;

  // REQUIRES: a shared_ptr owns it.
  void start();

  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;

 private:
  void hold();
  void on_held(queue::Outcome outcome);
  void read_page();
  void on_page(Result<queue::BrowsedPage> page);
  void give();
  std::function<void()> go_on();
  void address();
  void fetch_part();
  void on_part(const Result<std::optional<Bytes>>& octets);
  void publish();
  void next_message();
  void note_missed();
  void end_if_decided();
  void end(Result<std::uint64_t> result);
  queue::UploadId upload() const { return queue::upload_of(key_.value(), upload_); }

  Groups& groups_;
  Definitions& definitions_;
  const Source source_;
  const Destination destination_;
  const std::function<void()> progress_;
  Done done_;  // null once finished
  GroupKey key_;
  Ordinal next_;  // where the next page begins
  // later messages arrive through the binding; none: not known yet
  std::optional<Ordinal> end_;
  std::deque<queue::Delivery> page_;  // the first is on its way
  bool addressed_ = false;            // by targets_
  std::vector<Target> targets_;
  std::uint32_t upload_ = 0;  // number
  std::size_t parts_ = 0;     // sent
  std::uint64_t octets_ = 0;  // of those
  bool all_given_ = false, failed_ = false, has_gap_ = false;
  std::size_t undecided_ = 0;
  std::uint64_t given_ = 0;
};

}  // namespace warren::service
