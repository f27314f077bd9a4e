#include "broker/archive/writer/last_moment.h"

#include <utility>

#include "broker/cluster/lane/lanes.h"
#include "broker/runtime/log.h"

namespace warren::archive {

namespace {
constexpr Milliseconds hurry_time_limit{500}, hurry_period{50};
}  // namespace

LastMoment::LastMoment(const Surroundings& around, Milliseconds time_limit, Ended done)
    : around_(around),
      done_(std::move(done)),
      inbox_(around.lanes.of(catalog_group_id).reactor()),
      retry_(inbox_.reactor()),
      deadline_(inbox_.reactor()) {
  deadline_.start(time_limit, inbox_.to([done = done_] {
    runtime::log_warning(
        "the archive may lack the latest changes, because it got no last moment in time. "
        "'warrenctl verify_archive URL' shows its newest moment");
    done(Outcome::not_archived);
  }));
  ask();
}

void LastMoment::ask() {
  const NodeId leader =
      around_.lanes.of(catalog_group_id).sessions().leaders().of(catalog_group_id);
  if (!leader) return on_reply(std::nullopt);
  around_.wire.ask<HurryQuery>(leader, {}, hurry_time_limit,
                               inbox_.to(std::bind_front(&LastMoment::on_reply, this)));
}

void LastMoment::on_reply(const std::optional<proto::HurryReply>& reply) {
  if (reply && wanted_ == 0) wanted_ = reply->now();
  if (!reply || wanted_ == 0 || reply->archived_until() <= wanted_)
    return retry_.start(hurry_period, [this] { ask(); });
  if (!reply->lacks_objects()) return Ended(done_)(Outcome::archived);
  runtime::log_warning(
      "the archive's last moment is written, but needs objects that are missing or damaged. "
      "'warrenctl verify_archive URL' names them");
  Ended{done_}(Outcome::lacks_objects);
}

}  // namespace warren::archive
