#include "broker/node/alarms/tenant_watch.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "broker/inspect/node/usage/usage_walk.h"
#include "broker/inspect/survey.h"
#include "broker/inspect/usage/usage_totals.h"
#include "broker/node/alarms/node_notices.h"
#include "broker/runtime/log.h"
#include "broker/service/channel.h"
#include "broker/service/client.h"
#include "broker/service/memory/eviction.h"

namespace warren {

namespace {

// The pause between surveys is ten times as long as the last one took, within these bounds.
constexpr Milliseconds shortest_survey_pause{200}, longest_survey_pause{1000};
constexpr Milliseconds shortage_notice_lifetime{3000}, restriction_log_interval{10'000};
constexpr std::uint64_t idle_connection_bytes = 16u << 10;

void add_clients(const service::ReactorContext& context, service::Holdings& holdings) {
  for (service::Client* client : context.clients()) {
    if (!client->login().is_connection()) continue;
    auto& held = holdings.clients[{client->login().vhost(), client->login().user().name}];
    std::uint64_t messages = 0;
    for (const service::Channel* channel : client->channels())
      messages += channel->subscriber().unacknowledged();
    ++held.connections;
    held.consumers += client->consumers();
    held.unacknowledged += messages;
    held.bytes += idle_connection_bytes + service::estimated_memory(*client, false) -
                  messages * service::unacknowledged_bytes;
  }
}

// An empty default vhost exists in most clusters, and belongs to no application.
bool has_several_vhosts_in_use(const catalog::Snapshot& catalog,
                               const service::Holdings& holdings) {
  const auto is_in_default = [](const auto& one) { return one.first.vhost == "/"; };
  const bool has_idle_default = catalog.vhost_exists("/") && catalog.queue_count("/") == 0 &&
                                std::ranges::none_of(holdings.clients, is_in_default);
  return catalog.vhost_count() > (has_idle_default ? 2u : 1u);
}

// One application may use all memory up to the alarm. A cap does not stop a consumer that
// acknowledges, so it also protects accounts and vhosts that are not in use yet.
void keep_what_protects_others(const catalog::Snapshot& catalog, const service::Holdings& holdings,
                               service::Restrictions& restrictions) {
  if (restrictions == service::Restrictions() || has_several_vhosts_in_use(catalog, holdings))
    return;
  restrictions.slowed_vhosts.clear();
  if (holdings.clients.size() > 1) return;
  std::size_t users = 0, applications = 0;
  catalog.for_each_user([&](const catalog::UserInfo& user) {
    ++users;
    if (std::ranges::count(user.tags, "administrator") +
            std::ranges::count(user.tags, "monitoring") ==
        0)
      ++applications;
  });
  if (applications > 1) return;
  restrictions.refused_clients.clear();
  restrictions.refused_definitions.clear();
  if (users <= 1 && catalog.vhost_count() <= 1) restrictions.prefetch_caps.clear();
}

}  // namespace

// It visits several threads, one after the other.
struct TenantWatch::Survey {
  const std::shared_ptr<const catalog::Snapshot> catalog;
  const bool is_short_here, is_index_covered;
  const BootTime began;
  service::Holdings holdings{};
};

void TenantWatch::set_short_here(bool is_short, bool is_index_covered) {
  is_index_covered_ = is_index_covered;
  is_short_here_ = is_short;
  if (is_short && !is_active_) look();
}

void TenantWatch::on_short_elsewhere() {
  short_elsewhere_until_ = with_.reactor.now() + shortage_notice_lifetime;
  if (!is_active_) look();
}

void TenantWatch::stop() {
  is_stopped_ = true;
  timer_.cancel();
}

void TenantWatch::look() {
  const BootTime now = with_.reactor.now();
  const auto catalog = with_.node_status.catalog();
  is_active_ = catalog && !is_stopped_ && (is_short_here_ || now < short_elsewhere_until_);
  if (!is_active_) return apply({}, {});
  count_clients(std::make_shared<Survey>(catalog, is_short_here_, is_index_covered_, now), 0);
}

void TenantWatch::count_clients(const std::shared_ptr<Survey>& survey, std::size_t reactor) {
  if (reactor == with_.contexts->all().size())
    return survey->is_short_here ? count_indexes(survey) : finish(survey);
  const std::shared_ptr<service::ReactorContext> context = with_.contexts->all()[reactor];
  context->reactor().post([self = shared_from_this(), survey, reactor, context] {
    if (context->is_stopped()) return;
    add_clients(*context, survey->holdings);
    self->count_clients(survey, reactor + 1);
  });
}

// Without contexts, the walk counts only the indexes.
void TenantWatch::count_indexes(const std::shared_ptr<Survey>& survey) {
  inspect::walk_usage({with_.backend.lanes(), {}, {}, survey->is_index_covered}, {},
                      [self = shared_from_this(), survey](const inspect::NodeUsage& usage) {
                        for (const auto& [vhost, figures] : usage.vhosts)
                          survey->holdings.index_bytes[vhost] = figures.memory_bytes;
                        self->count_definitions(survey);
                      });
}

void TenantWatch::count_definitions(const std::shared_ptr<Survey>& survey) {
  with_.inspector.run_aside([self = shared_from_this(), survey] {
    survey->catalog->for_each_vhost([&survey](const catalog::VhostInfo& vhost) {
      survey->holdings.definition_bytes[vhost.name] =
          inspect::definition_memory(*survey->catalog, vhost.name);
    });
    self->finish(survey);
  });
}

void TenantWatch::finish(const std::shared_ptr<Survey>& survey) {
  with_.reactor.post([this, self = shared_from_this(), survey] {
    if (is_stopped_) return;
    const std::uint64_t watermark = with_.contexts->all().front()->memory()->watermark();
    service::Restrictions wanted =
        restrict_largest(survey->holdings, watermark, survey->is_short_here);
    keep_what_protects_others(*survey->catalog, survey->holdings, wanted);
    apply(survey->holdings, std::move(wanted));
    const BootTime took = with_.reactor.now() - survey->began;
    timer_.start(std::clamp<BootTime>(10 * took, shortest_survey_pause, longest_survey_pause),
                 [this] { look(); });
  });
}

void TenantWatch::apply(const service::Holdings& holdings, service::Restrictions restrictions) {
  const std::vector<inspect::NodeNotice> notices = restriction_notices(
      with_.node_status.name_of(with_.node_status.self), holdings, restrictions);
  with_.health.set_tenant_notices(notices);
  if (restrictions == restrictions_) return;
  restrictions_ = std::move(restrictions);
  with_.backend.catalog_growth().set_refused_vhosts(restrictions_.refused_definitions);
  with_.contexts->set_restrictions(restrictions_);
  if (notices.empty() || with_.reactor.now() < next_log_) return;
  next_log_ = with_.reactor.now() + restriction_log_interval;
  for (const inspect::NodeNotice& notice : notices)
    runtime::log_warning("{}. {}", notice.problem, notice.remedy);
}

}  // namespace warren
