// LinkTable: decides which of this node's links are bad, by comparing its own view with the reports
// of other nodes. A link is bad only if a third node reaches its other end, so a node that is down
// has no bad links. Owned by LinkWatch; pure. Design §1, "A broken link".
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/cluster/links/link_ranks.h"
#include "broker/cluster/links/link_state.h"

namespace warren::cluster {

struct LinkReport {
  NodeId node;
  std::set<NodeId> missing{};  // it does not hear them, or cannot connect to them
  std::set<NodeId> reached{};  // the links that work in both directions
  std::uint32_t bad_links = 0;
  bool has_lease = false;
  std::uint32_t groups_led = 0;     // queue groups
  std::uint32_t groups_served = 0;  // those whose leaders it reaches; 0 if drained or without lease
  bool is_stranded = false;
  bool is_slow = false;  // see LinkTable::on_late()
};

class LinkTable {
 public:
  // Longer than the 500 ms by which two nodes may differ in noticing that a third has failed.
  static constexpr Milliseconds patience{700};
  // Added for a node that is slow, and for one that starts or returns, because its connections come
  // up one after another.
  static constexpr Milliseconds allowance{2000};
  static constexpr Milliseconds slow_for{5000};
  // A link stays bad until it has worked for this long.
  static constexpr Milliseconds probation{20'000};
  static constexpr Milliseconds time_to_reply{500}, report_lifetime{1200};
  // Longer than the transfers of leadership take.
  static constexpr Milliseconds stranded_after{2000};

  // This node's own connections and state, without the reports of others.
  struct Sample {
    std::set<NodeId> peers{}, missing{};
    bool has_lease = false;
    bool is_drained = false;
    std::uint32_t groups_led = 0;
  };

  explicit LinkTable(NodeId self) : self_(self) {}

  // Call at least twice a second. If wants_reports(), exchange reports before the next call.
  void on_sample(Sample sample, BootTime now);
  void on_report(LinkReport report, BootTime now);
  // Call if this node runs late enough to miss a keepalive. Its idle links then seem lost for
  // moments while its busy links work, so such moments are not added up for `slow_for`.
  void on_late(BootTime now) { late_at_ = now; }

  bool wants_reports() const;
  // True while a verdict is near, and samples should be more frequent.
  bool is_deciding() const;

  LinkReport report() const;
  LinkState state() const;
  LinkRanks ranks() const;
  // True if a link that is down separates this node from leaders that another node reaches.
  bool is_stranded() const { return is_stranded_; }

 private:
  struct Link {
    BootTime lost_since = never;  // in either direction, by the samples
    bool is_connecting = true;
    bool has_slow_end = false;
    // The last time that it was lost while another node reached its other end.
    BootTime witnessed_at{};
    std::optional<BootTime> outage{};  // for how long that has been so; nullopt: it is not so
    BootTime recent_outages{0};        // their sum, since the link last passed its probation

    bool is_lost() const { return lost_since != never; }
    bool is_pending() const { return is_lost() && !is_down() && (outage || !is_connecting); }
    bool is_excused() const { return is_connecting || has_slow_end; }
    bool is_down() const {
      return outage >= patience + (is_excused() ? allowance : Milliseconds(0));
    }
    bool is_bad() const { return is_down() || recent_outages >= patience; }
  };
  struct Received {
    LinkReport report;
    BootTime at{};
  };

  void update(NodeId node, Link& link, BootTime now) const;
  std::vector<BadLink> bad_links() const;
  std::uint32_t groups_served() const;
  bool is_outdone() const;

  const NodeId self_;
  Sample own_;
  std::map<NodeId, Link> links_;
  std::map<NodeId, Received> reports_;
  std::optional<BootTime> late_at_;  // nullopt once `slow_for` has passed
  bool is_stranded_ = false;
  BootTime differs_since_ = never;  // since when is_outdone() has differed from is_stranded_
};

}  // namespace warren::cluster
