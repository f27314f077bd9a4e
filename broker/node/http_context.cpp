#include "broker/node/http_context.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "broker/auth_backends/trust_store/trust_store.h"
#include "broker/inspect/node/node_inspector.h"
#include "broker/node/health.h"
#include "broker/node/node_definitions.h"
#include "broker/node/plugins/front_ends.h"
#include "broker/queue_group/queries.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/reactor_context.h"

namespace warren {

namespace {

template <typename Query>
void query_group(NodeDefinitions& definitions, GroupId group, Query query,
                 Done<typename Query::Answer> done) {
  definitions.with_service(
      [group, query = std::move(query), done = std::move(done)](const auto& service) {
        if (!service) return done(std::unexpected(service.error()));
        (*service)->groups().ask(group, query, done);
      });
}

std::optional<queue::RestoreCommand> restore_command(
    const std::vector<service::PartDefinition>& parts, const queue::SavedState& state,
    const catalog::QueueInfo* target, const catalog::Snapshot& catalog) {
  const std::uint64_t now = runtime::wall_ms_now();
  for (const service::PartDefinition& part : parts) {
    if (part.type.id != state.part) continue;
    if (part.type.restore_to_vhost != nullptr)
      return part.type.restore_to_vhost(state, catalog, now);
    if (target != nullptr)
      return queue::RestoreCommand{target->group, queue::restore_to_queue(state, target->id, now)};
  }
  return std::nullopt;
}

void connect_trust_store(http::Context& context,
                         const std::shared_ptr<auth_backends::TrustStore>& store) {
  context.refresh_trust_store = std::bind_front(&auth_backends::TrustStore::refresh, store);
  context.trusted_certificates = [store] {
    const auto all = store->certificates();
    std::vector<tls::Certificate> list;
    for (const auto& [fingerprint, certificate] : *all)
      list.push_back(certificate);
    std::ranges::sort(list, {}, &tls::Certificate::file);
    return list;
  };
}

}  // namespace

std::unique_ptr<http::Context> make_http_context(const HttpContextParts& parts) {
  const auto& [settings, login_chains, definitions, inspector, health, control, background,
               trust_store] = parts;
  http::Context context{settings, inspector, control};
  context.authenticate = std::bind_front(&auth::Chain::authenticate, &login_chains.http_api);
  context.clear_auth_cache = [&login_chains] { login_chains.clear_cache(); };
  context.request_token =
      std::bind_front(&auth_backends::TokenRelay::request, &login_chains.token_relay);
  context.discovered_origins =
      std::bind_front(&auth_backends::BrowserOrigins::origins, login_chains.browser_origins);
  if (trust_store) connect_trust_store(context, trust_store);
  context.count_login =
      std::bind_front(&inspect::LocalNode::count_http_login, &inspector.local_node());
  context.catalog = std::bind_front(&NodeDefinitions::catalog, &definitions);
  context.define = std::bind_front(&NodeDefinitions::define, &definitions);
  context.lacks_quorum = std::bind_front(&Health::lacks_quorum, &health);
  context.service = std::bind_front(&NodeDefinitions::service, &definitions);
  context.run_aside = [&background](auto work) { background.post(std::move(work)); };
  context.set_drained = std::bind_front(&NodeInspector::set_drained, &inspector);
  context.close_connection =
      std::bind_front(&inspect::ClientListings::close_connection, &inspector.clients());
  context.close_connections_of =
      std::bind_front(&inspect::ClientListings::close_connections_of, &inspector.clients());
  context.check_security = std::bind_front(&NodeInspector::check_security, &inspector);
  context.forecast_limits = std::bind_front(&NodeInspector::forecast_limits, &inspector);
  context.browse = [&definitions](GroupId group, QueueId queue, Ordinal from, auto done) {
    query_group(definitions, group, queue_group::Browse{queue, from}, std::move(done));
  };
  context.scan = [&definitions](GroupId group, QueueId queue, auto scope, auto cursor, auto done) {
    query_group(definitions, group, queue_group::Scan{queue, scope, cursor}, std::move(done));
  };
  context.fetch = [&definitions](GroupId group, MessageId part, auto done) {
    query_group(definitions, group, queue_group::FetchPart{part}, std::move(done));
  };
  context.read_for_backup = [&definitions](GroupId group, Bytes read, auto done) {
    query_group(definitions, group, queue_group::ReadForBackup{std::move(read)}, std::move(done));
  };
  context.restore_command = std::bind_front(restore_command, replicated_parts());
  context.offsets = [&definitions](GroupId group, QueueId queue, auto reset, auto done) {
    query_group(definitions, group, queue_group::Offsets{queue, std::move(reset)}, std::move(done));
  };
  return std::make_unique<http::Context>(std::move(context));
}

}  // namespace warren
