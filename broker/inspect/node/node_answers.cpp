#include "broker/inspect/node/node_answers.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <fstream>
#include <utility>

#include "broker/cluster/gather.h"
#include "broker/inspect/node/client_rows.h"
#include "broker/inspect/row_codec.h"
#include "broker/peers/questions.h"
#include "broker/runtime/resources.h"
#include "broker/runtime/system_clock.h"

namespace warren {

namespace {

// Clients are not turned away for the moment that an election takes.
constexpr Milliseconds lease_grace{1000};

std::uint64_t open_files() {
  std::uint64_t count = 0;
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  std::ifstream status("/proc/self/status");
  std::string word;
  while (status >> word)
    if (word == "FDSize:") status >> count;
  return std::min<std::uint64_t>(count, limit.rlim_cur);
}

}  // namespace

NodeAnswers::NodeAnswers(const config::Settings& settings, const cluster::Standing& standing)
    : settings_(settings), standing_(standing), started_ms_(runtime::wall_ms_now()) {}

void NodeAnswers::start(peers::Wire& wire, const cluster::Lanes& lanes) {
  wire.answers().on<peers::Inspect>([this, &lanes](const auto& request, const auto& respond) {
    if (request.version() != rows_version) return respond({});
    answer(lanes, request.kind(), [respond](std::string rows) {
      proto::InspectReply reply;
      reply.set_rows(std::move(rows));
      respond(reply);
    });
  });
}

void NodeAnswers::set_front_end(std::shared_ptr<amqp091::ListenerGroup> front_end) {
  std::lock_guard lock(mutex_);
  front_end_ = std::move(front_end);
}

std::shared_ptr<amqp091::ListenerGroup> NodeAnswers::front_end() const {
  std::lock_guard lock(mutex_);
  return front_end_;
}

void NodeAnswers::set_alarms(bool memory, bool disk) {
  memory_alarm_ = memory;
  disk_alarm_ = disk;
}

void NodeAnswers::set_missing(std::string missing) {
  std::lock_guard lock(mutex_);
  missing_ = std::move(missing);
}

void NodeAnswers::set_secret_alarm(const std::string& text) {
  std::lock_guard lock(mutex_);
  secret_alarm_ = text;
}

std::string NodeAnswers::secret_alarm() const {
  std::lock_guard lock(mutex_);
  return secret_alarm_;
}

std::string NodeAnswers::not_serving_reason() const {
  if (!standing_.serving || !front_end()) {
    std::string waiting_for = standing_.waiting_for();
    return waiting_for.empty() ? "this node is stopping, or about to serve" : waiting_for;
  }
  if (leaving_ == cluster::Leaving::gone) return "this node is stopping";
  if (standing_.drained) return "this node is drained: 'warrenctl revive' ends that";
  if (runtime::boot_now() - lease_grace >= standing_.routes_until.load())
    return "this node has no routing lease: it reaches no majority of the catalog's nodes";
  std::lock_guard lock(mutex_);
  return missing_;
}

bool NodeAnswers::catches_up() const {
  std::lock_guard lock(mutex_);
  return !missing_.empty();
}

void NodeAnswers::answer(const cluster::Lanes& lanes, std::string_view kind,
                         const Rows& done) const {
  const auto tell = [done](const auto& rows) { done(inspect::encode_rows(rows)); };
  const std::string& node = settings_.node_name;
  if (kind == "tallies") {
    cluster::gather<QueueTally>(
        lanes, [&node](auto& lane) { return tallies_of(lane, node); }, tell);
  } else if (kind == "active_consumers") {
    cluster::gather<ActiveConsumer>(lanes, active_consumers_of, tell);
  } else if (kind == "groups") {
    cluster::gather<inspect::Group>(lanes, groups_of, tell);
  } else if (kind == "digests") {
    cluster::gather<inspect::GroupDigest>(
        lanes, [&node](auto& lane) { return digests_of(lane, node); }, tell);
  } else if (kind.starts_with(publishers_question)) {
    QueueId queue;
    std::from_chars(kind.data() + publishers_question.size(), kind.data() + kind.size(),
                    queue.value);
    cluster::gather<inspect::Publisher>(
        lanes, [queue](auto& lane) { return publishers_of(lane, queue); }, tell);
  } else if (kind == "usage") {
    tell(own_usage());
  } else if (kind == leaving_question) {
    tell(std::vector{
        LeavingRow{std::string(kind), standing_.self, std::to_underlying(leaving_.load())}});
  } else if (kind == "node") {
    tell(std::vector{self()});
  } else if (kind.starts_with(close_question)) {
    close_connection(kind.substr(close_question.size()), done);
  } else {
    list_clients(std::string(kind), done);
  }
}

void NodeAnswers::close_connection(std::string_view name_and_reason, const Rows& done) const {
  const auto front_end = this->front_end();
  if (!front_end) return done("");
  const std::string name(name_and_reason.substr(0, name_and_reason.find('\n')));
  const std::string reason(
      name_and_reason.substr(std::min(name.size() + 1, name_and_reason.size())));
  front_end->close_connection(name, reason, [done](bool found) { done(found ? "closed" : ""); });
}

void NodeAnswers::list_clients(const std::string& kind, Rows done) const {
  auto front_end = this->front_end();
  if (!front_end) return done("");
  front_end->collect([node = settings_.node_name, kind, done = std::move(done)](
                         const std::vector<amqp091::ConnectionListing>& listings) {
    std::vector<inspect::Connection> connections;
    std::vector<inspect::Channel> channels;
    std::vector<inspect::Consumer> consumers;
    for (const auto& connection : listings) {
      connections.push_back(row_of(connection, node));
      for (const auto& channel : connection.channels) {
        channels.push_back(row_of(connection, channel, node));
        for (const auto& consumer : channel.consumers)
          consumers.push_back(row_of(connection, channel, consumer, node));
      }
    }
    if (kind == "connections")
      done(inspect::encode_rows(connections));
    else if (kind == "channels")
      done(inspect::encode_rows(channels));
    else
      done(inspect::encode_rows(consumers));
  });
}

inspect::Node NodeAnswers::self() const {
  inspect::Node row;
  row.id = standing_.self;
  row.name = settings_.node_name;
  row.running = true;
  row.drained = {standing_.drained};
  row.version = settings_.product_version;
  row.os_pid = static_cast<std::uint64_t>(getpid());
  row.uptime_ms = runtime::wall_ms_now() - started_ms_;
  row.memory_used = runtime::resident_octets();
  row.memory_limit = settings_.memory_limit;
  row.disk_free_limit = settings_.disk_free_limit;
  row.disk_free = runtime::free_disk_octets(settings_.data_dir);
  row.memory_alarm = memory_alarm_ && !catches_up();
  row.disk_alarm = disk_alarm_;
  row.fd_used = open_files();
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  row.fd_total = limit.rlim_cur;
  row.processors = static_cast<std::uint64_t>(sysconf(_SC_NPROCESSORS_ONLN));
  return row;
}

std::vector<UsageRow> NodeAnswers::own_usage() const {
  std::vector<UsageRow> rows;
  if (const auto front_end = this->front_end())
    for (const metrics::UsageCount& each : front_end->usage().here())
      rows.push_back({standing_.self, std::to_underlying(each.what), each.owner, each.count});
  return rows;
}

}  // namespace warren
