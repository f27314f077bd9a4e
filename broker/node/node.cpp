#include "broker/node/node.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <optional>
#include <utility>

#include "broker/auth/http_basic.h"
#include "broker/auth/local_backend.h"
#include "broker/auth/startup_backend.h"
#include "broker/auth_backends/trust_store/trust_store.h"
#include "broker/bucket/open_bucket.h"
#include "broker/catalog/level_table.h"
#include "broker/cluster/repair/rollback_guard.h"
#include "broker/inspect/node/ages/age_queries.h"
#include "broker/inspect/node/node_inspector.h"
#include "broker/inspect/node/query_server.h"
#include "broker/net/listener.h"
#include "broker/node/alarms/disk_stall_watch.h"
#include "broker/node/alarms/index_memory.h"
#include "broker/node/alarms/node_notices.h"
#include "broker/node/alarms/resource_watch.h"
#include "broker/node/alarms/security_check.h"
#include "broker/node/backup/node_archive.h"
#include "broker/node/cluster_port.h"
#include "broker/node/events/system_exchanges.h"
#include "broker/node/graceful_shutdown.h"
#include "broker/node/http_context.h"
#include "broker/node/jobs/node_jobs.h"
#include "broker/node/lifecycle.h"
#include "broker/node/node_config.h"
#include "broker/node/node_definitions.h"
#include "broker/node/node_metrics.h"
#include "broker/node/plugins/front_ends.h"
#include "broker/node/plugins/protocol_plugins.h"
#include "broker/node/readiness.h"
#include "broker/node/shovels/static_definition.h"
#include "broker/node/startup_import.h"
#include "broker/node/storage_limit/storage_watch.h"
#include "broker/node/store/cleaner_setup.h"
#include "broker/node/store/disk_backend.h"
#include "broker/node/store/failure_file.h"
#include "broker/node/store/page_files.h"
#include "broker/node/store/shortage_watch.h"
#include "broker/node/store/store_disk.h"
#include "broker/node/store_options.h"
#include "broker/peers/grpc/peers.h"
#include "broker/protocols/amqp091/connection_factory.h"
#include "broker/protocols/amqp10/connection_factory.h"
#include "broker/protocols/http/api_state.h"
#include "broker/protocols/http/server/server.h"
#include "broker/protocols/kafka/monitoring/reader_search.h"
#include "broker/queue_group/entry_trimmer.h"
#include "broker/runtime/inherited.h"
#include "broker/runtime/log.h"
#include "broker/runtime/reactor.h"
#include "broker/runtime/resources.h"
#include "broker/runtime/service_manager.h"
#include "broker/runtime/spare_port.h"
#include "broker/runtime/system_clock.h"
#include "storage/committer.h"
#include "storage/compatibility/rocksdb_version.h"
#include "storage/database.h"
#include "storage/disk/space_reclaimer.h"
#include "storage/identity.h"
#include "storage/integrity/disk_store_history.h"
#include "storage/read_pool.h"

namespace warren {

using runtime::ServiceState;
using runtime::tell_service_manager;

namespace {

void log_what_opening_found(const storage::Database& database) {
  constexpr std::string_view abstains =
      "This node's replicas do not vote until they have caught up from the other nodes. A single "
      "node continues with the data that remains";
  const std::string& directory = database.directory();
  switch (database.loss()) {
    case storage::Loss::none:
      if (database.tail_was_torn())
        runtime::log_warning(
            "{}: the store's last write was cut short by a crash. It was never acknowledged, so "
            "nothing is lost",
            directory);
      return;
    case storage::Loss::torn_tail:
      return runtime::log_warning(
          "{}: the store's last write was cut short, and it is unknown whether it had been "
          "acknowledged. {}",
          directory, abstains);
    case storage::Loss::synced_data:
      return runtime::log_error(
          "{}: the write-ahead log has lost writes that were synced and acknowledged. {}",
          directory, abstains);
    case storage::Loss::copied:
      return runtime::log_warning(
          "{}: the store is a copy, and may lack writes that the original acknowledged. {}",
          directory, abstains);
  }
}

std::shared_ptr<FailureFile> open_failures(const config::Settings& settings,
                                           const storage::Identity& identity) {
  return std::make_shared<FailureFile>(settings.data_dir + "/replica-failures", identity.disk_id());
}

// A group's index is at most as large as all of them. A small one always fits.
bool has_room_for_copy(const IndexMemory& index, std::uint64_t configured_memory) {
  constexpr std::uint64_t small_index_bytes = 32u << 20;
  if (index.of_states < small_index_bytes) return true;
  const std::uint64_t memory =
      configured_memory != 0 ? configured_memory : runtime::memory_octets();
  return runtime::resident_octets() + index.of_states < memory / 4 * 3;
}

// A trimmer loads its group's snapshot, which must neither crash nor exhaust the memory.
storage::MakeTrimmer trimmers_for(const std::shared_ptr<FailureFile>& failures,
                                  const std::shared_ptr<IndexMemory>& index,
                                  std::uint64_t configured_memory) {
  return [=](raft::GroupId group, storage::SnapshotReader& reader) {
    const auto failure = failures->find(GroupId(group.value));
    const bool crashes =
        failure && failure->step.is_snapshot && failure->step.index == reader.meta().index;
    return crashes || !has_room_for_copy(*index, configured_memory)
               ? nullptr
               : queue_group::EntryTrimmer::make(group, reader, gauge_of(index));
  };
}

cluster::VoteConfig vote_config(const config::Settings& settings, const DataDirectory& directory) {
  return {static_cast<std::uint32_t>(settings.discovery.bootstrap_votes),
          directory.bootstrap_vote(),
          std::bind_front(&DataDirectory::set_bootstrap_vote, &directory)};
}

// A node that knows of a cluster bootstraps none.
void join_through(const std::vector<std::string>& seeds, cluster::MemberConfig& member) {
  member.seeds.insert(member.seeds.end(), seeds.begin(), seeds.end());
  for (const cluster::ConfiguredNode& founder : std::exchange(member.configured, {}))
    member.seeds.push_back(founder.address);
}

Result<void> refuse_rolling_upgrade(const peers::PeerAddress& outdated) {
  return fail(ReplyCode::not_allowed,
              "the node at " + outdated.address +
                  " runs a version that is too old for a rolling upgrade to this one. Stop all "
                  "nodes, upgrade them, and start them again. This node's data is not upgraded, so "
                  "you can also install its former version again");
}

auth::CatalogSource catalog_of(const cluster::NodeStatus& status) {
  return [&status] { return status.catalog(); };
}

auto security_check_of(const config::Settings& settings, const cluster::NodeStatus& status,
                       const tls::CertificateWatch& certificates, peers::Peers& peers,
                       const Health& health) {
  return [&settings, &status, &certificates, &health, &port = peers.credentials()] {
    return check_security({settings, status.catalog(), certificates.certificates(),
                           port.tls().mode() == peers::TlsMode::only, runtime::wall_ms_now(),
                           health.plugins(), find_notices(settings, health.revocation_lists())});
  };
}

auto notices_of(const config::Settings& settings, Health& health,
                const cluster::NodeStatus& status) {
  return [&settings, &health, &status] {
    auto notices = with_cleaner_notice(find_notices(settings, health.revocation_lists()), settings,
                                       health.cleaner()->read());
    if (const OtherCluster other = health.other_cluster(); !other.problem.empty())
      notices.push_back({settings.node_name, "other_cluster", other.problem, other.remedy});
    for (inspect::NodeNotice& notice : health.memory_notices())
      notices.push_back(std::move(notice));
    if (const auto front_end = health.front_end())
      for (inspect::NodeNotice& notice :
           rate_notices(settings.node_name, front_end->clients.publish_rates()))
        notices.push_back(std::move(notice));
    return with_link_notices(std::move(notices), settings, status);
  };
}

auto disk_waits_of(const config::Settings& settings, storage::Committer& writes,
                   storage::ReadPool& reads) {
  return [&settings, &writes, &reads] {
    return inspect::DiskWaits{settings.node_name,
                              static_cast<std::uint64_t>(writes.write_age() / Milliseconds(1)),
                              static_cast<std::uint64_t>(reads.read_age() / Milliseconds(1)),
                              {settings.data_dir, settings.image.unused_volume}};
  };
}

auto auth_outages_of(const config::Settings& settings, const auth_backends::LoginChains& chains) {
  return [&settings, &chains] {
    std::vector<inspect::AuthOutage> rows;
    for (const auto& server : chains.servers)
      if (const auto outage = server->outage(runtime::boot_now()))
        rows.push_back({settings.node_name, server->backend(), outage->problem,
                        static_cast<std::uint64_t>(outage->duration / Milliseconds(1))});
    return rows;
  };
}

}  // namespace

Node::Node(config::Settings settings, Extensions extensions)
    : settings_(with_disk_limit(with_memory_limit(std::move(settings)))),
      data_directory_(settings_.data_dir),
      extensions_(std::move(extensions)),
      local_backend_(std::make_shared<auth::LocalBackend>(catalog_of(status_))),
      login_chains_(auth_backends::make_login_chains(
          settings_,
          {local_backend_,
           std::make_shared<auth::CatalogBackend>(catalog_of(status_), runtime::wall_ms_now),
           extensions_.auth_backends, std::make_shared<auth::StartupBackend>(has_users_)})) {}

Node::~Node() {
  stop();
}

NextAction Node::look() {
  certificates_.check(std::chrono::system_clock::to_time_t(std::chrono::system_clock::now()));
  if (tls_contexts_.trust_store) tls_contexts_.trust_store->check();
  if (login_chains_) login_chains_->browser_origins->check();
  const NextAction next = lifecycle_ ? lifecycle_->look() : NextAction::serves;
  if (plugins_ && next == NextAction::serves) plugins_->look();
  return next;
}

Result<void> Node::open_storage(const std::atomic<bool>& stopping) {
  const std::string directory = settings_.data_dir + "/store";
  if (auto prepared = data_directory_.prepare_store(); !prepared) return prepared;
  store_disk_ = std::make_unique<StoreDisk>(directory, stopping);
  storage::DatabaseOptions options = store_disk_->sized(store_options());
  options.boot_id = runtime::boot_id();
  options.rocksdb_is_tested = storage::is_tested_rocksdb();
  auto database = storage::Database::open(directory, options);
  if (!database) return fail(ReplyCode::internal_error, storage::text_of(database.error()));
  if (!options.rocksdb_is_tested) runtime::log_warning("{}", storage::untested_rocksdb_warning());
  database_ = std::move(*database);
  committer_ = std::make_unique<storage::Committer>(*database_);
  read_pool_ = std::make_unique<storage::ReadPool>(
      *database_,
      storage::ReadPool::thread_limit(settings_.reader_threads, reactor_count(settings_)));
  auto identity = storage::Identity::load(*database_, *committer_);
  if (!identity) return fail(ReplyCode::internal_error, storage::text_of(identity.error()));
  identity_ = std::make_unique<storage::Identity>(std::move(*identity));
  space_reclaimer_ = std::make_unique<storage::SpaceReclaimer>(
      *database_, trimmers_for(open_failures(settings_, *identity_), health_.index_memory(),
                               settings_.total_memory));
  if (auto named = take_name_of_store(); !named) return named;
  auto history = storage::DiskStoreHistory::begin_run(*database_, *committer_);
  if (!history) return fail(ReplyCode::internal_error, storage::text_of(history.error()));
  history_ = *std::move(history);
  log_what_opening_found(*database_);
  return {};
}

// A host may get another name, and a container has a new one each time that it is made.
Result<void> Node::take_name_of_store() {
  if (!identity_->node() || identity_->node()->name == settings_.node_name) return {};
  const std::string& name = identity_->node()->name;
  if (!settings_.named_after_host || !settings_.nodes.empty())
    return fail(ReplyCode::internal_error, settings_.data_dir + " belongs to node " + name +
                                               ", not to " + settings_.node_name +
                                               ": set node.name or data_dir");
  runtime::log_info("the data directory belongs to node {}, so this node keeps that name", name);
  settings_.node_name = name;
  return {};
}

Result<void> Node::open_cluster_port(const cluster::MemberConfig& member,
                                     const cluster::LaneConfig& lanes, const std::string& secret) {
  const ClusterPortFacts facts{
      .is_new = !identity_->used(), .secret = secret, .has_seeds = !member.seeds.empty()};
  auto badge = protect_cluster_port(settings_, data_directory_, certificates_, facts);
  if (!badge) return std::unexpected(badge.error());
  badge->address = member.self.address;
  badge->level = catalog::newest_level.value;
  badge->min_peer_level = catalog::minimum_level.value;
  runtime::reclaim_port(settings_.cluster_listener.port);
  auto listening = peers::Peers::listen(
      settings_.cluster_listener.text(), *database_, *read_pool_,
      [awaiting = lanes.awaiting] { return *awaiting > 0; }, *std::move(badge));
  if (!listening) return std::unexpected(listening.error());
  peers_ = *std::move(listening);
  return {};
}

Result<void> Node::open_management() {
  archive_ = std::make_unique<NodeArchive>(bucket::bucket_opener(settings_), status_);
  http_context_->archive = archive_.get();
  http_context_->state->session_remover.start(
      *http_context_, data_directory_.ended_sessions(),
      std::bind_front(&DataDirectory::set_ended_sessions, data_directory_));
  http::ServerOptions options;
  options.tcp = !settings_.management_off && settings_.tls.plain_management;
  options.https = https_endpoint(settings_.tls.management, tls_contexts_.management);
  options.host = settings_.management.host;
  options.port = settings_.management.port;
  options.also_ipv6_loopback = settings_.management.also_ipv6_loopback;
  options.path_prefix = settings_.management_path_prefix;
  options.memory_budget = std::max<std::size_t>(options.memory_budget, settings_.memory_limit / 3);
  if (options.tcp) runtime::reclaim_port(options.port);
  auto server = http::Server::listen(reactors_->at(0), *inspector_, *http_context_, options);
  if (!server) return fail(ReplyCode::internal_error, server.error());
  management_ = std::move(*server);
  // Without it warrenctl needs a login: no reason not to serve.
  const auto locally =
      management_->listen_locally(settings_.data_dir, [this](std::string_view vhost) {
        return auth::format_basic(local_backend_->socket_credentials(vhost));
      });
  if (!locally) runtime::log_warning("HTTP API: {}", locally.error());
  metrics_ = std::make_unique<NodeMetrics>(
      NodeMetrics::Parts{settings_, status_, *peers_, *database_, *committer_, health_,
                         inspector_->local_node(), query_server_->watch(), *listings_,
                         login_chains_->http_api, login_chains_->servers, *inspector_, *archive_});
  return metrics_->listen(https_endpoint(settings_.tls.prometheus, tls_contexts_.prometheus));
}

Result<void> Node::join_cluster(const cluster::MemberConfig& member, cluster::LaneConfig lanes,
                                const std::atomic<bool>& stopping) {
  const auto keep_trying = [&] { return !stopping && look() == NextAction::serves; };
  const auto belonging =
      bootstrap_->find_or_found(keep_trying, [this] { return peers_->credentials().caller(); });
  if (!belonging) return std::unexpected(belonging.error());
  lanes.leader.observer = &query_server_->watch();
  lanes.leader.index_gauge = gauge_of(health_.index_memory());
  system_exchanges_ = std::make_unique<SystemExchanges>(settings_, status_, *listings_);
  lanes.catalog_observer = &system_exchanges_->observer();
  lanes.groups.failures = open_failures(settings_, *identity_);
  lanes.groups.observe = extensions_.observe_entry;
  if (extensions_.leader_observer != nullptr) lanes.leader.observer = extensions_.leader_observer;
  lanes.may_lack_replicas = database_->may_lack_replicas();
  const auto run_page_job = [this](PageFiles::Job job) {
    cluster::Lane& lane = backend_->backend().lanes().of(local_group_of(status_.self));
    read_pool_->submit([&lane, job = std::move(job)](storage::Database& database) {
      const storage::ReadWatch::Request request(database.read_watch());
      if (auto finish = job())
        lane.reactor().post([&lane, finish = std::move(finish)] {
          finish();
          lane.wake();
        });
    });
  };
  lanes.leader.pages = std::make_shared<PageFiles>(settings_.data_dir + "/transient", run_page_job);
  const DiskBackend::Store store{*database_, *committer_, *read_pool_, settings_.entry_cache / 2};
  backend_ = std::make_unique<DiskBackend>(
      service::BackendConfig{member, *belonging, std::move(lanes), 0, front_end_settings(settings_),
                             replicated_parts(), cleaner_config(settings_, health_)},
      store, *reactors_, *peers_, status_);
  if (auto loaded = backend_->load(); !loaded) return loaded;
  rollback_guard_ = std::make_unique<cluster::RollbackGuard>(
      member.disk,
      cluster::RollbackGuard::Parts{backend_->backend().lanes(), *peers_, status_, *history_});
  // start_archive needs an answer from every node that has joined its peers.
  archive_->start(backend_->backend(), *peers_, member.disk, *history_);
  peers_->join(belonging->cluster_id, status_.self, *rollback_guard_, backend_->snapshots());
  rollback_guard_->start();
  query_server_->start(*peers_, backend_->backend().lanes());
  metrics_->on_loaded(backend_->backend().lanes());
  lifecycle_->on_loaded(*belonging, backend_->backend().lanes());
  // Once the store is marked, the older node is the one that has to give way.
  std::optional<peers::PeerAddress> outdated;
  auto started = backend_->start([&] {
    if (database_->version() < catalog::minimum_level.value) outdated = peers_->outdated_peer();
    return !outdated && keep_trying();
  });
  return outdated ? refuse_rolling_upgrade(*outdated) : started;
}

void Node::start_service() {
  lifecycle_->await_first_probes();
  std::vector<service::ReactorContext::Ports> parts;
  for (std::size_t i = 0; i < reactors_->size(); ++i)
    parts.push_back({reactors_->at(i), backend_->backend().groups(i),
                     backend_->backend().definitions(i), &backend_->backend().log(i)});
  contexts_ = std::make_shared<service::ReactorContexts>(
      parts, front_end_settings(settings_), login_chains_->clients, backend_->backend().memory());
  for (const std::shared_ptr<service::ReactorContext>& context : contexts_->all())
    context->find_readers = kafka::reader_search(
        *context,
        std::bind_front(&inspect::ClientListings::has_subscriptions, &inspector_->clients()));
  metrics_->on_serving(*contexts_);
  std::vector<std::unique_ptr<inspect::LaneSampler>> samplers;
  for (std::size_t i = 0; i < reactors_->size(); ++i)
    samplers.push_back(std::make_unique<inspect::LaneSampler>(backend_->backend().lanes().at(i), i,
                                                              query_server_->watch(),
                                                              contexts_->all()[i]->traffic()));
  inspector_->recorder().start(settings_.data_dir + "/history", std::move(samplers));
  resource_watch_ =
      ResourceWatch::start({reactors_->at(0), *store_disk_, *backend_, *inspector_, health_,
                            contexts_, *peers_, status_, *database_, *read_pool_},
                           settings_);
  disk_stall_watch_ = std::make_unique<DiskStallWatch>(
      DiskStallWatch::Parts{*committer_, *read_pool_, *store_disk_, health_});
  storage_watch_ = std::make_unique<StorageWatch>(StorageWatch::Parts{
      backend_->backend().lanes(), *peers_, status_, contexts_->all().front()->storage_accounts()});
  shortage_watch_ = std::make_unique<ShortageWatch>(*contexts_->all().front(), health_,
                                                    settings_.cleaner_interval);
  definitions_->serve(contexts_->all().front());
}

Result<std::shared_ptr<net::Listener>> Node::open_front_end() {
  std::vector<runtime::Reactor*> reactors;
  for (const std::shared_ptr<service::ReactorContext>& context : contexts_->all())
    reactors.push_back(&context->io_reactor());
  const auto limiter = make_client_limiter(settings_.max_connections, runtime::descriptor_limit());
  const amqp091::Settings amqp = front_end_settings(settings_);
  const auto login_budgets = make_login_budgets(*contexts_);
  // Scripts wait for the AMQP port and then use any protocol, so the plugins' ports open first.
  plugins_ = std::make_unique<ProtocolPlugins>(
      ProtocolPlugins::Parts{settings_, data_directory_, tls_contexts_, *contexts_, reactors,
                             limiter, login_budgets, listeners_, *peers_},
      *definitions_);
  if (auto started = plugins_->start(); !started) return std::unexpected(started.error());
  net::ListenerOptions amqp_options = amqp_listener_options(settings_, tls_contexts_.amqp);
  amqp_options.login_budgets = login_budgets;
  auto amqp_listener = net::Listener::open(
      reactors, amqp_options, limiter,
      amqp091::connection_factory(*contexts_, amqp,
                                  amqp10::connection_factory(amqp10_settings(settings_))));
  if (!amqp_listener) return amqp_listener;
  listeners_.add(*amqp_listener);
  for (const ClientProtocol& protocol : extensions_.protocols) {
    auto listener = net::Listener::open(reactors, protocol.listener, limiter,
                                        protocol.make_factory(*contexts_));
    if (!listener) return listener;
    listeners_.add(*std::move(listener));
  }
  // A node that no client can connect to does not become ready.
  if (amqp_options.endpoints.empty() && extensions_.protocols.empty() &&
      plugins_->enabled().empty())
    return amqp_listener;
  health_.set_front_end(
      std::make_shared<inspect::FrontEnd>(service::ClientRegistry(*contexts_), limiter->limit(),
                                          auth::names_of(amqp.mechanisms), plugins_->enabled()));
  readiness_ =
      ReadinessWatch::start(reactors_->at(0), *inspector_, health_, status_, backend_->snapshots());
  return amqp_listener;
}

Result<void> Node::start(const std::atomic<bool>& stopping) {
  runtime::log_info("node {} starts; data in {}", settings_.node_name, settings_.data_dir);
  tell_service_manager(ServiceState::starting, "opening " + settings_.data_dir);
  Result<void> credential = check_cluster_credential(settings_);
  if (!credential && credential.error().code != unreadable_store) return credential;
  const auto secret = read_secret(settings_);
  if (!secret) return std::unexpected(secret.error());
  if (auto loaded = tls_contexts_.load(settings_, certificates_); !loaded) return loaded;
  const auto import = StartupImport::read(settings_.definitions_path);
  if (!import) return std::unexpected(import.error());
  if (auto valid = check_static_shovels(settings_); !valid) return valid;
  if (!login_chains_) return std::unexpected(login_chains_.error());
  const auto seeds = data_directory_.begin_join();
  if (!seeds) return std::unexpected(seeds.error());
  if (auto opened = open_storage(stopping); !opened) return opened;
  if (!credential) credential = check_cluster_credential(settings_);
  if (!credential) return credential;
  reactors_ = std::make_unique<runtime::ReactorPool>("reactor", reactor_count(settings_));
  const cluster::LaneConfig lanes = lane_config(settings_);
  cluster::MemberConfig member = member_config(settings_, DiskId(identity_->disk_id()));
  if (!settings_.image.keeps_default_user) import->prepare(member.found);
  if (seeds->empty())
    member.votes = vote_config(settings_, data_directory_);
  else
    join_through(*seeds, member);
  if (auto opened = open_cluster_port(member, lanes, *secret); !opened) return opened;
  listings_ = std::make_unique<runtime::Reactor>("listings");
  writer_ = std::make_unique<runtime::Reactor>("writer");
  inspector_ = std::make_unique<NodeInspector>(settings_, status_, health_, *peers_,
                                               NodeInspector::Threads{*listings_, *writer_});
  query_server_ = std::make_unique<inspect::QueryServer>(inspect::QuerySources{
      settings_.node_name, status_, health_, inspector_->local_node(),
      security_check_of(settings_, status_, certificates_, *peers_, health_),
      disk_waits_of(settings_, *committer_, *read_pool_),
      auth_outages_of(settings_, *login_chains_), notices_of(settings_, health_, status_),
      inspect::age_limits_of(settings_), [this] { inspector_->recorder().reset(); },
      &inspector_->link_board()});
  bootstrap_ =
      std::make_unique<cluster::Bootstrap>(member, *database_, *identity_, *peers_, status_);
  lifecycle_ = std::make_unique<Lifecycle>(
      Lifecycle::Parts{member, data_directory_, *bootstrap_, status_, *peers_, health_, listeners_,
                       std::bind_front(&Node::set_drained, this),
                       std::bind_front(&Node::set_plugin, this), resource_watch_},
      peers_->credentials().guard(), peers_->credentials().tls());
  definitions_ = std::make_unique<NodeDefinitions>(status_, reactors_->at(0));
  http_context_ = make_http_context({settings_, *login_chains_, *definitions_, *inspector_, health_,
                                     *lifecycle_, *listings_, tls_contexts_.trust_store});
  http_context_->reactor = &reactors_->at(0);
  query_server_->on_drain(std::bind_front(&http::NodeControl::set_drained, lifecycle_.get()));
  if (auto opened = open_management(); !opened) return opened;
  if (auto joined = join_cluster(member, lanes, stopping); !joined) return joined;
  start_service();
  const auto keep_trying = [&] { return !stopping && look() == NextAction::serves; };
  system_exchanges_->start(*contexts_->all().front(), keep_trying);
  if (auto imported = import->run(
          {settings_, *definitions_, *http_context_, reactors_->at(0), status_.self, keep_trying});
      !imported)
    return imported;
  has_users_ = true;
  const auto amqp_listener = open_front_end();
  if (!amqp_listener) return std::unexpected(amqp_listener.error());
  jobs_ = std::make_unique<NodeJobs>(
      *listings_, NodeJobs::Parts{settings_, status_, *peers_, *definitions_, *local_backend_,
                                  inspector_->link_board(), *amqp_listener,
                                  contexts_->all().front()->memory()});
  store_disk_->serving();
  runtime::log_info("node {} serves clients", settings_.node_name);
  tell_service_manager(ServiceState::serving, "serves clients as " + settings_.node_name);
  return {};
}

Result<void> Node::set_drained(bool drained) {
  if (!status_.serving) return fail(ReplyCode::internal_error, status_.waiting_for());
  if (status_.drained == drained) return {};
  runtime::log_info("an operator {} this node", drained ? "drained" : "revived");
  Result<void> result;
  if (drained) {
    // Leadership moves last, because a new leader delivers to paused consumers for a moment.
    backend_->pause_consumers();
    listeners_.drain();
    status_.drained = true;
    backend_->backend().resume_consumers();  // those of shovels remain
  } else {
    result = listeners_.resume();
    status_.drained = !result;
  }
  backend_->backend().describe();
  return result;
}

Result<void> Node::set_plugin(const config::Plugin& plugin, bool enabled) {
  Result<void> result = enabled ? plugins_->enable(plugin) : plugins_->disable(plugin);
  auto front_end = std::make_shared<inspect::FrontEnd>(*health_.front_end());
  front_end->plugins = plugins_->enabled();
  health_.set_front_end(std::move(front_end));
  return result;
}

void Node::end_clients(std::chrono::steady_clock::time_point deadline) {
  health_.set_front_end(nullptr);
  contexts_->stop();
  listeners_.drain_within(std::clamp<std::chrono::nanoseconds>(
      deadline - std::chrono::steady_clock::now(), shutdown_step_limit(settings_.shutdown_timeout),
      2 * shutdown_step_limit(settings_.shutdown_timeout)));
}

// Order: transfer leaderships, close clients, end the incarnation, stop the lanes, stop receiving
// from other nodes, stop the reactors. Objects that tasks refer to are destroyed only after that.
void Node::stop_serving() {
  if (std::exchange(stopped_serving_, true)) return;
  const bool belongs = lifecycle_ && lifecycle_->next_action() == NextAction::serves;
  const auto deadline = std::chrono::steady_clock::now() + settings_.shutdown_timeout;
  jobs_.reset();
  if (readiness_) readiness_->stop();
  if (readiness_ && belongs)
    await_leave(status_, *inspector_, health_, settings_.shutdown_timeout / 2);
  // While clients are served: the others lead by the time that these look for another node.
  if (backend_ && belongs) backend_->hand_over(shutdown_step_limit(settings_.shutdown_timeout));
  if (backend_ && belongs) backend_->pause_consumers();
  if (resource_watch_) resource_watch_->stop();
  if (contexts_) end_clients(deadline);
  if (storage_watch_) storage_watch_->stop();
  if (shortage_watch_) shortage_watch_->stop();
  // Other nodes return groups to their preferred leader, which may be this one.
  constexpr Milliseconds second_handover_limit{500};
  if (backend_ && belongs) backend_->hand_over(second_handover_limit);
  if (system_exchanges_) system_exchanges_->stop();
  if (inspector_) inspector_->recorder().stop();
  if (archive_) archive_->stop();
  if (store_disk_) store_disk_->closing();
  if (backend_) backend_->stop();
  if (rollback_guard_) rollback_guard_->stop();
  if (peers_) peers_->stop();
}

void Node::stop() {
  stop_serving();
  if (listings_) listings_->stop();
  if (writer_) writer_->stop();
  if (management_) management_->stop();
  if (reactors_) reactors_->stop();
  if (backend_) backend_->backend().end_keys();
  if (login_chains_) login_chains_->stop();
  if (tls_contexts_.trust_store) tls_contexts_.trust_store->stop();
  disk_stall_watch_.reset();
  read_pool_.reset();
  if (committer_) committer_->flush();
  readiness_.reset();
  resource_watch_.reset();
  storage_watch_.reset();
  shortage_watch_.reset();
  archive_.reset();  // before the HTTP server, whose requests may wait in it
  plugins_.reset();
  listeners_.clear();
  contexts_.reset();
  listings_.reset();
  writer_.reset();
  management_.reset();
  http_context_.reset();
  definitions_.reset();
  lifecycle_.reset();
  query_server_.reset();
  inspector_.reset();
  rollback_guard_.reset();
  backend_.reset();
  system_exchanges_.reset();
  bootstrap_.reset();
  peers_.reset();
  // An interrupted snapshot install makes a last write, whose completion is posted to a reactor.
  if (committer_) committer_->flush();
  reactors_.reset();
  history_.reset();
  identity_.reset();
  space_reclaimer_.reset();
  committer_.reset();
  database_.reset();
  store_disk_.reset();
}

}  // namespace warren
