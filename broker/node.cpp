#include "broker/node.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <future>
#include <utility>

#include "broker/auth/password.h"
#include "broker/leave.h"
#include "broker/node_config.h"
#include "broker/node_shovels.h"
#include "broker/peers/peers.h"
#include "broker/queue_group/entry_trimmer.h"
#include "broker/runtime/log.h"
#include "broker/runtime/service_manager.h"
#include "broker/runtime/spare_port.h"
#include "broker/start_import.h"
#include "broker/store_options.h"

namespace warren {

using runtime::ServiceState;
using runtime::tell_service_manager;

// Users and their passwords are definitions; who may come from where is the front end's rule.
class Node::CatalogAuthenticator final : public service::Authenticator {
 public:
  // This node's shovels log in with `local`'s password.
  explicit CatalogAuthenticator(const http::LocalLogin& local) : local_(local) {}

  Result<service::User> authenticate(const catalog::Snapshot& catalog,
                                     const service::Credentials& credentials,
                                     std::string_view) override {
    const auto* user = catalog.user(credentials.user);
    if (!user) return fail(ReplyCode::access_refused, "no user '" + credentials.user + "'");
    if (!local_.matches(credentials.password) &&
        !auth::verify_password(credentials.password, user->password_hash, user->hashing_algorithm))
      return fail(ReplyCode::access_refused, "wrong password of user '" + credentials.user + "'");
    return service::User{user->name, user->tags};
  }

 private:
  const http::LocalLogin& local_;
};

Node::Node(config::Settings settings)
    : settings_(with_disk_limit(with_memory_limit(std::move(settings)))),
      folder_(settings_.data_dir) {}

Node::~Node() {
  stop();
}

Result<void> Node::open_storage(const std::atomic<bool>& stopping) {
  const std::string directory = settings_.data_dir + "/store";
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error)
    return fail(ReplyCode::internal_error, "cannot make the data directory " + settings_.data_dir +
                                               ": " + error.message() + " (set data_dir)");
  store_disk_ = std::make_unique<StoreDisk>(directory, stopping);
  auto database = storage::Database::open(directory, store_disk_->sized(store_options()));
  if (!database) return fail(ReplyCode::internal_error, storage::text_of(database.error()));
  database_ = std::move(*database);
  committer_ = std::make_unique<storage::Committer>(*database_);
  read_pool_ = std::make_unique<storage::ReadPool>(*database_);
  space_keeper_ =
      std::make_unique<storage::SpaceKeeper>(*database_, queue_group::EntryTrimmer::make);
  auto identity = storage::Identity::load(*database_, *committer_);
  if (!identity) return fail(ReplyCode::internal_error, storage::text_of(identity.error()));
  identity_ = std::make_unique<storage::Identity>(std::move(*identity));
  if (auto named = take_name_of_store(); !named) return named;
  if (database_->tail_was_torn())
    runtime::log_warning(
        "the store's last write was cut short by a crash; what it held was never "
        "promised, or a leader has it");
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
  runtime::log_info("the data is node {}'s: this node goes on under that name", name);
  settings_.node_name = name;
  return {};
}

Result<void> Node::open_management() {
  http::ServerOptions options;
  options.tcp = !settings_.management_off;
  options.host = settings_.management.host;
  options.port = settings_.management.port;
  options.path_prefix = settings_.management_path_prefix;
  if (options.tcp) runtime::reclaim_port(options.port);
  auto server = http::Server::listen(reactors_->at(0), *inspector_, *definitions_, options);
  if (!server) return fail(ReplyCode::internal_error, server.error());
  management_ = std::move(*server);
  // Without it warrenctl needs a login: no reason not to serve.
  const auto locally =
      management_->listen_locally(settings_.data_dir, [this](std::string_view vhost) {
        return inspector_->local_login().authorization(standing_.catalog().get(), vhost);
      });
  if (!locally) runtime::log_warning("HTTP API: {}", locally.error());
  metrics_ = std::make_unique<NodeMetrics>(NodeMetrics::Parts{
      settings_, standing_, *peers_, *committer_, inspector_->own(), *listings_});
  return metrics_->listen();
}

Result<void> Node::join_cluster(const cluster::MemberConfig& member, cluster::LaneConfig lanes,
                                const std::atomic<bool>& stopping) {
  const auto keep_trying = [&] { return !stopping && look() == Fate::serves; };
  const auto belonging =
      founding_->find_or_found(keep_trying, [this] { return peers_->credentials().caller(); });
  if (!belonging) return std::unexpected(belonging.error());
  lanes.leader.observer = &inspector_->own().watch();
  lanes.may_lack_replicas = database_->may_lack_replicas();
  const DiskBackend::Store store{*database_, *committer_, *read_pool_, settings_.entry_cache / 2};
  backend_ =
      std::make_unique<DiskBackend>(service::BackendConfig{member, *belonging, std::move(lanes)},
                                    store, *reactors_, *peers_, standing_);
  if (auto loaded = backend_->load(); !loaded) return loaded;
  peers_->join(belonging->cluster_id, standing_.self, backend_->backend().lanes(),
               backend_->snapshots());
  inspector_->own().start(*peers_, backend_->backend().lanes());
  metrics_->on_loaded(backend_->backend().lanes());
  caretaker_->on_loaded(*belonging, backend_->backend().lanes());
  return backend_->start(keep_trying);
}

void Node::start_service() {
  std::vector<service::Broker::Ports> parts;
  for (std::size_t i = 0; i < reactors_->size(); ++i)
    parts.push_back(
        {reactors_->at(i), backend_->backend().groups(i), backend_->backend().definitions(i)});
  authenticator_ = std::make_unique<CatalogAuthenticator>(inspector_->local_login());
  brokers_ =
      std::make_shared<service::Brokers>(parts, front_end_settings(settings_), *authenticator_);
  metrics_->on_serving(*brokers_);
  resource_watch_ =
      ResourceWatch::start(reactors_->at(0), settings_, *store_disk_, *inspector_, brokers_);
  definitions_->serve(brokers_->all().front());
}

Result<void> Node::open_front_end() {
  if (settings_.amqp_listeners_off && settings_.unix_listeners.empty()) return {};
  for (const auto& [name, endpoint] : settings_.amqp_listeners)
    runtime::reclaim_port(endpoint.port);
  auto group = amqp091::ListenerGroup::open(*brokers_, front_end_settings(settings_));
  if (!group) return std::unexpected(group.error());
  front_end_ = std::move(*group);
  inspector_->own().set_front_end(front_end_);
  ready_watch_ = ReadyWatch::start(reactors_->at(0), *inspector_, standing_, backend_->snapshots());
  return {};
}

Result<void> Node::start(const std::atomic<bool>& stopping) {
  runtime::log_info("node {} starts; data in {}", settings_.node_name, settings_.data_dir);
  tell_service_manager(ServiceState::starting, "opens " + settings_.data_dir);
  const auto secret = read_secret(settings_);
  if (!secret) return std::unexpected(secret.error());
  const auto import = StartImport::read(settings_.definitions_path);
  if (!import) return std::unexpected(import.error());
  const auto seeds = folder_.begin_join();
  if (!seeds) return std::unexpected(seeds.error());
  if (auto opened = open_storage(stopping); !opened) return opened;
  reactors_ = std::make_unique<runtime::ReactorPool>("reactor", reactor_count(settings_));
  const cluster::LaneConfig lanes = lane_config(settings_);
  cluster::MemberConfig member = member_config(settings_, DiskId(identity_->disk_id()));
  import->prepare(member.found);
  member.seeds.insert(member.seeds.end(), seeds->begin(), seeds->end());
  // It knows of a cluster, so it founds none.
  if (!seeds->empty())
    for (const cluster::ConfiguredNode& founder : std::exchange(member.configured, {}))
      member.seeds.push_back(founder.address);
  runtime::reclaim_port(settings_.cluster_listener.port);
  auto listening = peers::Peers::listen(settings_.cluster_listener.text(), *database_,
                                        [awaiting = lanes.awaiting] { return *awaiting > 0; },
                                        {member.self.address, *secret, folder_.needs_secret()});
  if (!listening) return std::unexpected(listening.error());
  peers_ = *std::move(listening);
  listings_ = std::make_unique<runtime::Reactor>("listings");
  writer_ = std::make_unique<runtime::Reactor>("writer");
  inspector_ = std::make_unique<NodeInspector>(settings_, standing_, *peers_,
                                               NodeInspector::Threads{*listings_, *writer_});
  founding_ =
      std::make_unique<cluster::Founding>(member, *database_, *identity_, *peers_, standing_);
  caretaker_ = std::make_unique<Caretaker>(
      Caretaker::Parts{member, folder_, *founding_, standing_, *peers_, inspector_->own(),
                       std::bind_front(&Node::set_drained, this), resource_watch_},
      peers_->credentials().guard());
  definitions_ = std::make_unique<NodeDefinitions>(
      standing_, NodeDefinitions::Reactors{reactors_->at(0), *listings_}, *inspector_, *caretaker_,
      settings_);
  if (auto opened = open_management(); !opened) return opened;
  if (auto joined = join_cluster(member, lanes, stopping); !joined) return joined;
  start_service();
  const auto keep_trying = [&] { return !stopping && look() == Fate::serves; };
  if (auto imported = import->run({*definitions_, reactors_->at(0), standing_.self, keep_trying});
      !imported)
    return imported;
  if (auto opened = open_front_end(); !opened) return opened;
  shovels_ = std::make_unique<NodeShovels>(*listings_, settings_, standing_, *definitions_,
                                           inspector_->local_login());
  store_disk_->serving();
  runtime::log_info("node {} serves clients", settings_.node_name);
  tell_service_manager(ServiceState::serving, "serves clients as " + settings_.node_name);
  return {};
}

Result<void> Node::set_drained(bool drained) {
  if (!standing_.serving) return fail(ReplyCode::internal_error, standing_.waiting_for());
  if (standing_.drained.exchange(drained) == drained) return {};
  runtime::log_info("an operator {} this node", drained ? "drains" : "revives");
  const auto told = std::make_shared<std::promise<Result<void>>>();
  const auto done = [told](const Result<void>& result = {}) { told->set_value(result); };
  if (front_end_) drained ? front_end_->stop(done) : front_end_->resume(done);
  Result<void> result = front_end_ ? told->get_future().get() : Result<void>();
  if (!result) standing_.drained = true;
  backend_->backend().describe();
  return result;
}

void Node::end_clients(std::chrono::steady_clock::time_point deadline) {
  inspector_->own().set_front_end(nullptr);
  brokers_->stop();
  // Shared: connections that take longer tell it when nobody waits any more.
  const auto gone = std::make_shared<std::promise<void>>();
  if (front_end_) front_end_->stop([gone] { gone->set_value(); });
  const auto left = std::clamp<std::chrono::nanoseconds>(
      deadline - std::chrono::steady_clock::now(), settings_.shutdown_timeout / 4,
      settings_.shutdown_timeout / 2);
  if (front_end_) gone->get_future().wait_for(left);
}

// In this order: the lead goes, the clients go, the life ends, the lanes stop, other nodes are no
// longer heard, the reactors end. Only then is anything destroyed that a task could still name.
void Node::stop_serving() {
  if (std::exchange(stopped_serving_, true)) return;
  const bool belongs = caretaker_ && caretaker_->fate() == Fate::serves;
  const auto deadline = std::chrono::steady_clock::now() + settings_.shutdown_timeout;
  shovels_.reset();
  if (ready_watch_) ready_watch_->stop();
  if (front_end_ && belongs) await_leave(*inspector_, settings_.shutdown_timeout / 2);
  // While clients are served: the others lead by the time that these look for another node.
  if (backend_ && belongs) backend_->hand_over(settings_.shutdown_timeout / 4);
  if (resource_watch_) resource_watch_->stop();
  if (brokers_) end_clients(deadline);
  if (store_disk_) store_disk_->closing();
  if (backend_) backend_->stop();
  if (peers_) peers_->stop();
}

void Node::stop() {
  stop_serving();
  if (listings_) listings_->stop();
  if (writer_) writer_->stop();
  if (management_) management_->stop();
  if (reactors_) reactors_->stop();
  read_pool_.reset();
  if (committer_) committer_->flush();
  ready_watch_.reset();
  resource_watch_.reset();
  front_end_.reset();
  brokers_.reset();
  listings_.reset();
  writer_.reset();
  management_.reset();
  definitions_.reset();
  caretaker_.reset();
  inspector_.reset();
  backend_.reset();
  founding_.reset();
  peers_.reset();
  // A snapshot that was being received has written once more, and that is told to a reactor.
  if (committer_) committer_->flush();
  reactors_.reset();
  identity_.reset();
  space_keeper_.reset();
  committer_.reset();
  database_.reset();
  store_disk_.reset();
}

}  // namespace warren
