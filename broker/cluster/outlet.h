// Outlet: where the lanes tell the programs of one reactor. Every lane has one on its own reactor,
// and a key belongs to the outlet `key % count`. All is called on that reactor. service implements
// it.
#pragma once

#include <cstddef>
#include <memory>

#include "broker/catalog/snapshot.h"
#include "broker/queue_group/events.h"
#include "broker/queue_group/news.h"
#include "broker/runtime/scheduler.h"

namespace warren::cluster {

// On the way from one outlet to one lane, at most: a busy lane says late that it has enough.
inline constexpr std::size_t transit_octets = 1u << 20;

class Outlet {
 public:
  virtual ~Outlet() = default;
  virtual runtime::Scheduler& reactor() = 0;  // any thread

  // That lane has taken so many octets of publishes over since it last said so.
  virtual void on_news(std::size_t lane, std::size_t taken, queue_group::GroupNews news) = 0;
  virtual void on_event(GroupId group, queue_group::Event event) = 0;  // of its own lane
  virtual void on_catalog(std::shared_ptr<const catalog::Snapshot> catalog) = 0;
  virtual void on_routable() = 0;   // the routing lease has just become valid
  virtual void on_life_lost() = 0;  // the node was declared dead; every command is answered
};

}  // namespace warren::cluster
