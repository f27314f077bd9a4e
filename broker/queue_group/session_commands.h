// SessionCommands: a node's commands to one group, from their submit to their outcome. It decides
// what goes into each batch, and when publishers wait. A part of QueueSession; pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "broker/queue_group/holdings.h"
#include "broker/queue_group/host_watch.h"
#include "broker/queue_group/news.h"
#include "broker/queue_group/session_config.h"
#include "broker/queue_group/undecided_commands.h"

namespace warren::queue_group {

// Do the commands go into one batch, and so into one log entry?
enum class Together : std::uint8_t { no, yes };

class SessionCommands {
 public:
  // `has_host`: the group is a node's local one. Nobody waits for that node while it is out of
  // reach.
  SessionCommands(const SessionConfig& config, session::ClientStream& stream, GroupNews& news,
                  bool has_host);
  ~SessionCommands();

  void submit(std::vector<queue::ClientCommand> commands, Together together, BootTime now);
  void submit_silently(queue::ClientCommand command, BootTime now);  // nobody gets its outcome
  void drop_uploads(std::uint64_t key, BootTime now);
  // Settles name their messages as `holdings` says that the leader knows them.
  void make_batches(CatalogIndex catalog_index, Holdings& holdings, BootTime now);
  void on_decided(const session::Decided& decided);
  void on_word(BootTime now);
  void on_host_gone() { host_ = Host::gone; }  // and its queues
  void on_ended();
  void tick(BootTime now);

  bool writable(BootTime now) const;
  std::uint64_t submitted() const { return submitted_; }  // ever
  // The first so many have their outcome, or nobody waits for them.
  bool has_decided(std::uint64_t count) const {
    return decided_ >= count || host_ == Host::out_of_reach;
  }
  bool empty() const { return submitted_ == decided_; }
  bool has_uploads() const { return !uploads_.empty(); }

 private:
  enum class Host : std::uint8_t { none, there, out_of_reach, gone };
  // refused: its upload is gone. dropped: content that a host out of reach does not get.
  enum class Fate : std::uint8_t { submitted, refused, dropped };

  UndecidedCommand waiting_for(const queue::ClientCommand& command, BootTime now) const;
  Fate fate_of(const queue::ClientCommand& command) const;
  void take(queue::ClientCommand&& command, UndecidedCommand waiting, Fate fate, BootTime now);
  void add(queue::ClientCommand&& command, const UndecidedCommand& waiting, BootTime now);
  void drop(const queue::ClientCommand& command, BootTime now);
  void decide(const UndecidedCommand& command, queue::Outcome outcome);
  queue::Outcome unknown_outcome(const UndecidedCommand& command) const;
  bool has_ended() const { return stream_.phase() == session::ClientStream::Phase::ended; }
  void share_room();

  const SessionConfig& config_;
  session::ClientStream& stream_;
  GroupNews& news_;
  Host host_;
  HostWatch watch_;
  std::vector<queue::ClientCommand> unsent_;  // not yet in a batch
  UndecidedCommands undecided_;
  std::uint64_t bytes_ = 0;   // of all that are undecided
  std::uint64_t shared_ = 0;  // of those, counted in the PublishRoom
  std::uint64_t submitted_ = 0, decided_ = 0;
  std::map<queue::UploadId, bool> uploads_;  // begun, and not named yet. False: parts were dropped
};

}  // namespace warren::queue_group
