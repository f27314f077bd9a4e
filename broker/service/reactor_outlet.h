// ReactorOutlet: decides who on one reactor hears what the lanes tell. Owned by Backend; on that
// reactor.
#pragma once

#include "broker/cluster/outlet.h"
#include "broker/service/dead_letter_worker.h"
#include "broker/service/lane_groups.h"
#include "broker/service/member_definitions.h"

namespace warren::service {

class ReactorOutlet final : public cluster::Outlet {
 public:
  ReactorOutlet(std::size_t index, LaneGroups::Shared& node, MemberDefinitions::Define define,
                Milliseconds time_limit);

  LaneGroups& groups() { return groups_; }
  Definitions& definitions() { return definitions_; }

  runtime::Scheduler& reactor() override { return lane_.reactor(); }
  void on_news(std::size_t lane, std::size_t taken, queue_group::GroupNews news) override {
    groups_.on_news(lane, taken, std::move(news));
  }
  void on_event(GroupId group, queue_group::Event event) override;
  void on_catalog(std::shared_ptr<const catalog::Snapshot> catalog) override {
    definitions_.on_catalog(std::move(catalog));
  }
  void on_routable() override { definitions_.on_routable(); }
  void on_life_lost() override { groups_.on_life_lost(); }

 private:
  cluster::Lane& lane_;
  LaneGroups groups_;
  MemberDefinitions definitions_;
  DeadLetterWorker dead_letters_;
};

}  // namespace warren::service
