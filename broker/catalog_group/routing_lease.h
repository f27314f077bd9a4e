// The routing lease: a node routes publishes only while it is certain that no binding was confirmed
// which it has not applied. The node's side; pure: time is an argument (CLOCK_BOOTTIME, so that a
// host that slept knows its lease is over). Design §4.
//
// A lease is a ReadIndex of the catalog's leader, valid for T from when it was asked. The leader
// lets a definition's answer go when every holder has applied it, or after T at the latest.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"

namespace warren::catalog_group {

class RoutingLease {
 public:
  explicit RoutingLease(Milliseconds duration) : duration_(duration) {}

  // The leader confirmed `index` for a request made at `asked`.
  void granted(BootTime asked, CatalogIndex index);
  void applied(CatalogIndex index);
  // Gives up everything: the incarnation is gone.
  void revoke();
  bool valid(BootTime now) const { return now < valid_until_; }
  Milliseconds duration() const { return duration_; }
  BootTime valid_until() const { return valid_until_; }

 private:
  void settle();

  Milliseconds duration_;
  CatalogIndex applied_;
  struct Grant {
    BootTime asked;
    CatalogIndex index;
  };
  std::vector<Grant> waiting_;  // for their index to be applied; at most a few
  BootTime valid_until_{0};
};

}  // namespace warren::catalog_group
