// ShovelHandover: starts a successor for each of the source's shovels, and stops the original when
// the successor runs and nothing would be lost. An interruption can leave a shovel at both ends,
// but never at neither, so it needs no checkpoint. Calls block.
// docs/internals/decisions/0060-the-life-cycle-of-links.md.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/migration/handover/context.h"
#include "broker/migration/handover/shovel_backlog.h"
#include "broker/migration/handover/shovel_survey.h"

namespace warren::migration {

class ShovelHandover {
 public:
  // `context` must outlive this.
  explicit ShovelHandover(const HandoverContext& context) : context_(context) {}

  // Changes neither broker.
  Outcome<> add_to_plan(HandoverPlan& plan) const;
  // Only shovels among these parameters are started, because the destination may lack the queues
  // of later ones.
  void load_parameters(const json::array& parameters);
  // Whether run() has a new shovel to start, or an original to stop.
  bool has_work() const;
  bool has_started_any() const { return !started_.empty(); }

  // Starts the successors of the shovels that follow publishers.
  Outcome<> start_followers();
  // After that: why a link or shovel that publishes to this vhost must stay. Empty if it can move.
  std::string publisher_obstacle(const std::string& vhost) const;
  // Starts all successors, and stops the originals that do not follow publishers.
  Outcome<> run();
  // Stops the remaining originals, or reports them. `busy_vhosts` may still have publishers at the
  // source. Returns whether it has stopped any.
  Outcome<bool> finish(std::set<std::string> busy_vhosts);

  // The client-provided names of the connections that the source's shovels have to the source.
  const std::set<std::string>& own_clients() const { return own_clients_; }

 private:
  using Shovels = std::vector<SourceShovel>;

  Outcome<Shovels> await_survey() const;
  Outcome<Shovels> survey();
  Outcome<> start(const Shovels& all, bool followers);
  Outcome<StartProblems> find_problems(const Shovels& shovels) const;
  Shovels started_among(const Shovels& all, bool followers) const;
  Outcome<Shovels> with_backlog(const Shovels& shovels);
  Outcome<> stop_originals(Shovels shovels, int max_polls);
  Outcome<> stop_followers(const Shovels& all, std::set<std::string> busy_vhosts);
  Outcome<> stop_original(const SourceShovel& one);
  Outcome<> leave(const SourceShovel& one, const std::string& why);

  const HandoverContext& context_;
  // All by title.
  std::set<std::string> loaded_, left_, draining_;
  std::map<std::string, ShovelBacklog> started_;  // these run at both ends
  std::set<std::string> stopped_;                 // since the last survey
  std::set<std::string> own_clients_;
  std::map<std::string, std::string> left_followers_;  // a title, by the vhost that it reads
};

}  // namespace warren::migration
