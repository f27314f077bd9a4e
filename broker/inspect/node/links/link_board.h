// LinkBoard: where listings find the live status of this node's federation links. The node's
// supervisor attaches itself while it runs. Rows are built on demand, so a link costs nothing
// between listings. Owned by NodeInspector; call it from any thread.
#pragma once

#include <string>
#include <vector>

#include "broker/inspect/inspector.h"
#include "broker/inspect/link_rows.h"
#include "broker/runtime/scheduler.h"

namespace warren::inspect {

// It lives on the board's worker. An empty vhost means all.
class LinkSource {
 public:
  virtual ~LinkSource() = default;

  // The links that this node owns, including paused ones.
  virtual std::vector<FederationLink> owned_links(const std::string& vhost) = 0;
  // Every defined link, with its row from `reported` if its owner has answered.
  virtual std::vector<FederationLink> all_links(const std::string& vhost,
                                                std::vector<FederationLink> reported) = 0;
  // Does nothing unless this node runs the link. Returns whether the link is defined.
  virtual bool restart_link(const std::string& vhost, const std::string& id) = 0;
};

class LinkBoard {
 public:
  explicit LinkBoard(runtime::Scheduler& worker) : worker_(worker) {}

  // Call it on the worker. Null detaches the source.
  void attach(LinkSource* source) { source_ = source; }

  // `done` runs on the worker.
  void owned_links(std::string vhost, Done<FederationLink> done);
  void all_links(std::string vhost, std::vector<FederationLink> reported,
                 Done<FederationLink> done);
  // `done` gets the id if the link is defined.
  void restart_link(std::string vhost, std::string id, Done<std::string> done);

 private:
  runtime::Scheduler& worker_;
  LinkSource* source_ = nullptr;
};

}  // namespace warren::inspect
