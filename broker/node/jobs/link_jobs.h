// LinkJobs: runs the federation links in this node's slots, and lists links. A poll costs only as
// much as what has changed in the catalog. Owned by NodeJobs; lives on its reactor.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/config/settings.h"
#include "broker/federation/link.h"
#include "broker/federation/links.h"
#include "broker/inspect/node/links/link_board.h"
#include "broker/node/jobs/link_records.h"
#include "broker/node/jobs/slot_claims.h"

namespace warren {

class LinkJobs final : public inspect::LinkSource {
 public:
  // They outlive it.
  struct Parts {
    runtime::Reactor& reactor;
    const config::Settings& settings;
    const cluster::NodeStatus& status;
    const peers::Wire& wire;
    CatalogWriter& writer;
  };

  // It completes `context` with the cluster's name and the records.
  LinkJobs(const Parts& parts, federation::LinkContext context);

  void poll();
  // Stops all links, and offers this node's slots to the others. Do not poll afterwards.
  void leave();
  bool has_jobs() const { return !table_.links().empty() || !records_->book().records().empty(); }

  std::vector<inspect::FederationLink> owned_links(const std::string& vhost) override;
  std::vector<inspect::FederationLink> all_links(
      const std::string& vhost, std::vector<inspect::FederationLink> reported) override;
  bool restart_link(const std::string& vhost, const std::string& id) override;

 private:
  using ExchangeName = std::pair<std::string, std::string>;  // with its vhost first
  struct Owned {
    std::unique_ptr<federation::Link> link;  // null if it is paused, unusable or yet to start
    ExchangeName exchange;                   // of an exchange link that has started
    std::uint64_t since_ms = 0;
  };

  std::optional<JobLease> current_lease() const;
  void follow(std::shared_ptr<const catalog::Snapshot> catalog);
  void set_slots(const jobs::Slots& slots);
  void replace(const std::string& key);
  void start_links();
  void tell_bindings(const std::vector<catalog::Change<catalog::BindingInfo>>& changes,
                     const std::multimap<ExchangeName, federation::Link*>& links);

  const Parts parts_;
  federation::LinkContext context_;
  std::shared_ptr<const catalog::Snapshot> catalog_;  // of the last poll
  federation::LinkTable table_;
  SlotClaims claims_;
  jobs::Slots slots_;
  const std::shared_ptr<LinkRecords> records_;
  std::map<std::string, Owned> owned_;  // by key
  std::set<std::string> to_start_;
  bool are_all_paused_ = false;  // see catalog::are_links_paused()
  std::multimap<ExchangeName, federation::Link*> exchange_links_;
};

}  // namespace warren
