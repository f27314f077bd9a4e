#include "broker/node/jobs/node_jobs.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <future>

#include "broker/auth/local_backend.h"
#include "broker/catalog/arguments.h"
#include "broker/catalog/backup_parameters.h"
#include "broker/net/listener.h"
#include "broker/node/backup/backup_chores.h"
#include "broker/node/jobs/link_jobs.h"
#include "broker/node/jobs/shovel_jobs.h"
#include "broker/node/shovels/static_shovels.h"
#include "broker/runtime/resources.h"
#include "broker/runtime/timer.h"
#include "broker/service/memory/memory_budget.h"
#include "broker/service/reactor_context.h"
#include "broker/shovel/connection_pool.h"

namespace warren {

namespace {

constexpr Milliseconds job_poll_period{250};
// While there are links. A new binding waits this long, and a failover twice as long.
constexpr Milliseconds link_poll_period{50};
// The buffers at both ends of a busy shovel's two connections, and the deliveries behind them.
constexpr std::uint64_t backlog_buffer_bytes = 512u << 10;
// A shovel's backlog shows only after it has connected, so few connect between two checks.
// On a busy node it shows later, so even fewer connect once many have one.
constexpr std::uint64_t max_starts_per_poll = 32, max_starts_beside_backlogs = 4;

// For the messages of all shovels and links together: 32 MiB at the default watermark, and no more
// above it.
std::shared_ptr<shovel::Budget> budget_for(const NodeJobs::Parts& parts,
                                           const runtime::Reactor& reactor) {
  constexpr std::uint64_t most_bytes = 32u << 20;
  const auto budget = std::make_shared<shovel::Budget>(shovel::Budget{
      std::min(most_bytes, parts.settings.memory_limit / 12), parts.settings.data_dir});
  // A node without its lease may not have heard of a pause.
  budget->is_paused = [&reactor, &status = parts.node_status] {
    return reactor.now() >= status.routes_until.load() ||
           catalog::transfer_pause(*status.catalog()) != nullptr;
  };
  budget->may_finish = [&reactor, &status = parts.node_status] {
    return reactor.now() < status.routes_until.load() &&
           !catalog::are_transfers_held(*status.catalog());
  };
  return budget;
}

shovel::Outcome<shovel::Uri> with_local_account(const auth::LocalBackend& backend,
                                                shovel::Uri uri) {
  if (!uri.account.password.empty()) return uri;
  const auto credentials = backend.shovel_credentials(uri.account.user, uri.vhost.value_or("/"));
  if (!credentials)
    return shovel::fault(
        "amqp:// without a user needs an administrator, and none exists: add one, or put a user "
        "into the URI");
  uri.account = {credentials->user, credentials->password};
  return uri;
}

// The node's name keeps the names of connections unique in the cluster. A stopped job's coroutine
// may still exist when the listener is destroyed.
shovel::ConnectInProcess in_process_connector(const NodeJobs::Parts& parts) {
  return
      [weak = std::weak_ptr(parts.amqp_listener), host = "in-process:" + parts.settings.node_name](
          const boost::asio::any_io_executor& executor) -> Result<net::Stream::Socket> {
        if (const auto listener = weak.lock()) return listener->connect_in_process(executor, host);
        return fail(ReplyCode::internal_error, "this node is stopping");
      };
}

shovel::Shovel::LocalBroker local_broker_of(const NodeJobs::Parts& parts,
                                            std::shared_ptr<shovel::Budget> budget) {
  const auto is_stream = [&status = parts.node_status](const std::string& vhost,
                                                       const std::string& name) {
    const auto catalog = status.catalog();
    const catalog::QueueInfo* queue = catalog->queue(vhost, name);
    return queue != nullptr && catalog::is_stream(queue->arguments);
  };
  return {std::bind_front(with_local_account, std::cref(parts.local_backend)),
          in_process_connector(parts), parts.settings.tls.shovel_directory, is_stream,
          std::move(budget)};
}

void ask_for_demand(NodeDefinitions& definitions, runtime::Reactor& reactor, GroupId group,
                    queue::DemandQuestion question, Done<bool> done) {
  definitions.with_service(
      [group, question,
       answered = runtime::posting<Result<bool>>(reactor, std::move(done))](const auto& service) {
        if (!service) return answered(std::unexpected(service.error()));
        (*service)->groups().ask(group, queue_group::AwaitDemand{question}, answered);
      });
}

federation::LinkContext link_context_of(const NodeJobs::Parts& parts, runtime::Reactor& reactor,
                                        std::shared_ptr<shovel::Budget> budget,
                                        std::shared_ptr<shovel::ConnectionPool> pool) {
  const auto account_of = [](const auth::Credentials& credentials) {
    return amqp_client::Account{credentials.user, credentials.password};
  };
  const auth::LocalBackend& backend = parts.local_backend;
  return {
      .executor = reactor.io().get_executor(),
      .budget = std::move(budget),
      .pool = std::move(pool),
      .link_account =
          [&backend, account_of](const std::string& vhost) {
            return account_of(backend.link_credentials(vhost));
          },
      .user_account =
          [&backend, account_of](const std::string& user) {
            return account_of(backend.shovel_credentials(user, {}).value_or(auth::Credentials()));
          },
      .certificate_directory = parts.settings.tls.shovel_directory,
      .catalog = std::bind_front(&cluster::NodeStatus::catalog, &parts.node_status),
      .has_lease = [&reactor,
                    &status =
                        parts.node_status] { return reactor.now() < status.routes_until.load(); },
      .await_demand =
          std::bind_front(ask_for_demand, std::ref(parts.definitions), std::ref(reactor))};
}

}  // namespace

class NodeJobs::Supervisor {
 public:
  Supervisor(runtime::Reactor& reactor, const Parts& parts)
      : reactor_(reactor),
        settings_(parts.settings),
        status_(parts.node_status),
        board_(parts.link_board),
        writer_(std::make_shared<CatalogWriter>(reactor, parts.definitions)),
        budget_(budget_for(parts, reactor)),
        memory_(parts.memory, service::Pool::shovels),
        pool_(std::make_shared<shovel::ConnectionPool>(reactor.io().get_executor(),
                                                       in_process_connector(parts))),
        static_shovels_(reactor, settings_, *status_.catalog(), local_broker_of(parts, budget_)),
        shovels_(reactor, *writer_, local_broker_of(parts, budget_)),
        links_({reactor, settings_, status_, parts.wire, *writer_},
               link_context_of(parts, reactor, budget_, pool_)) {
    board_.attach(&links_);
    timer_.start_every(job_poll_period, [this] { poll(); });
  }

  ~Supervisor() {
    board_.attach(nullptr);
    static_shovels_.leave(*writer_);
    shovels_.leave();
    links_.leave();
    pool_->close();
    budget_->is_paused = nullptr;
    budget_->may_finish = nullptr;
  }

 private:
  void poll() {
    charge_memory();
    poll_links();
    const auto lease = JobLease::of(status_, settings_.node_name, reactor_.now());
    if (!lease) return shovels_.interrupt();
    const auto catalog = status_.catalog();
    chores_.poll(*catalog, reactor_, *writer_);
    static_shovels_.report(*catalog, lease->self, *writer_);
    shovels_.poll(*catalog, *lease);
  }

  void poll_links() {
    links_.poll();
    if (links_.has_jobs()) link_timer_.start(link_poll_period, [this] { poll_links(); });
  }

  // Only publishing frees a shovel's buffers, so they must never be what raises the memory alarm.
  void charge_memory() {
    memory_.set(budget_->used_bytes + budget_->backlogged * backlog_buffer_bytes);
    const service::MemoryBudget& node = memory_.budget();
    const std::uint64_t most = budget_->backlogged < max_starts_per_poll
                                   ? max_starts_per_poll
                                   : max_starts_beside_backlogs;
    budget_->starts_allowed =
        std::min(most, node.room(service::Pool::shovels) / backlog_buffer_bytes);
    // Stalled shovels do not keep the others from starting while the node has memory to spare.
    if (budget_->starts_allowed == 0 &&
        runtime::resident_octets() < node.index_room() + (node.watermark() / 2))
      budget_->starts_allowed = 1;
  }

  runtime::Reactor& reactor_;
  const config::Settings& settings_;
  const cluster::NodeStatus& status_;
  inspect::LinkBoard& board_;
  const std::shared_ptr<CatalogWriter> writer_;
  const std::shared_ptr<shovel::Budget> budget_;
  service::Charge memory_;
  const std::shared_ptr<shovel::ConnectionPool> pool_;
  BackupChores chores_;
  StaticShovels static_shovels_;
  ShovelJobs shovels_;
  LinkJobs links_;
  runtime::Timer timer_{reactor_}, link_timer_{reactor_};
};

NodeJobs::NodeJobs(runtime::Reactor& reactor, const Parts& parts) : reactor_(reactor) {
  // Asio starts its thread for name lookups with the first one, and throws if that fails.
  using Resolver = boost::asio::ip::tcp::resolver;
  Resolver(reactor.io())
      .async_resolve("127.0.0.1", "0", Resolver::numeric_host, [](const auto&, const auto&) {});
  reactor.post([this, parts] { supervisor_ = std::make_unique<Supervisor>(reactor_, parts); });
}

NodeJobs::~NodeJobs() {
  std::promise<void> stopped;
  reactor_.post([&] {
    supervisor_.reset();
    stopped.set_value();
  });
  stopped.get_future().wait();
}

}  // namespace warren
