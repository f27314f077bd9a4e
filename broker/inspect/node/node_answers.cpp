#include "broker/inspect/node/node_answers.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <fstream>
#include <utility>

#include "broker/cluster/gather.h"
#include "broker/inspect/node/client_rows.h"
#include "broker/inspect/node/count_rows.h"
#include "broker/inspect/row_codec.h"
#include "broker/peers/questions.h"
#include "broker/runtime/resources.h"
#include "broker/runtime/system_clock.h"

namespace warren {

namespace {

// Clients are not turned away for the moment that an election takes.
constexpr Milliseconds lease_grace{1000};

// Linux tells their number from 6.2 on, and before that only the size of their table.
std::uint64_t open_files() {
  if (struct stat folder{}; stat("/proc/self/fd", &folder) == 0 && folder.st_size > 0)
    return static_cast<std::uint64_t>(folder.st_size);
  std::uint64_t count = 0;
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  std::ifstream status("/proc/self/status");
  std::string word;
  while (status >> word)
    if (word == "FDSize:") status >> count;
  return std::min<std::uint64_t>(count, limit.rlim_cur);
}

std::uint64_t mapped_octets() {
  std::uint64_t size = 0, resident = 0, of_files = 0;
  std::ifstream("/proc/self/statm") >> size >> resident >> of_files;
  return of_files * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

std::vector<inspect::Listener> listeners_of(const config::Settings& settings) {
  std::vector<inspect::Listener> listeners;
  const auto add = [&](std::string protocol, const config::Endpoint& at) {
    listeners.push_back({settings.node_name, std::move(protocol), at.host, at.port});
  };
  for (const auto& [name, endpoint] : settings.amqp_listeners)
    add("amqp", endpoint);
  for (const auto& [name, path] : settings.unix_listeners)
    add("amqp", {path, 0});
  add("clustering", settings.cluster_listener);
  if (!settings.management_off) add("http", settings.management);
  if (settings.prometheus.port != 0) add("http/prometheus", settings.prometheus);
  return listeners;
}

}  // namespace

NodeAnswers::NodeAnswers(const config::Settings& settings, const cluster::Standing& standing)
    : settings_(settings), standing_(standing), started_ms_(runtime::wall_ms_now()) {}

void NodeAnswers::start(peers::Wire& wire, const cluster::Lanes& lanes) {
  watch_.start(lanes);
  wire.answers().on<peers::Inspect>([this, &lanes](const auto& request, const auto& respond) {
    const Rows tell = [respond](std::string rows) {
      proto::InspectReply reply;
      reply.set_rows(std::move(rows));
      respond(reply);
    };
    if (request.version() == rows_version) return answer(lanes, request.kind(), tell);
    const std::optional<Question> question =
        request.version() == counts_version ? Question::of(request.kind()) : std::nullopt;
    if (!question) return respond({});
    answer(lanes, *question, tell);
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
    const Asked asked = kind == "connections" ? Asked::connections
                        : kind == "channels"  ? Asked::channels
                                              : Asked::consumers;
    list_clients(asked, {}, inspect::Form::released, done);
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

void NodeAnswers::answer(const cluster::Lanes& lanes, const Question& question, const Rows& done) {
  const auto tell = [done, node = settings_.node_name](std::vector<std::string> parts) {
    std::vector<Answer> answer(1);
    answer.front() = {node, std::move(parts)};
    done(inspect::encode_rows(answer));
  };
  const auto asked = static_cast<Asked>(question.asked);
  const inspect::Sampling& sampling = question.sampling;
  const auto front_end = this->front_end();
  Counters counters{lanes, watch_, {}, settings_.node_name};
  if (front_end) counters.brokers = front_end->brokers();
  if (asked <= Asked::activity) {
    count_rows(std::move(counters), question, tell);
  } else if (asked == Asked::node) {
    tell({inspect::encode_rows(std::vector{self(sampling.resources)}, inspect::Form::full)});
  } else if (asked <= Asked::consumers) {
    amqp091::ListingWish wish{.timeouts = asked == Asked::consumers};
    if (asked == Asked::channels) wish.flow = sampling.flow;
    if (asked == Asked::connections) wish.octets = sampling.octets;
    if (!question.queues.empty()) wish.queue = question.queues.front();
    list_clients(asked, wish, inspect::Form::full,
                 [tell](std::string rows) { tell({std::move(rows)}); });
  } else if (asked == Asked::close_for_a_user && front_end) {
    front_end->close_connections_of(question.user, question.reason, [tell](bool) { tell({}); });
  } else if (asked == Asked::reset && (question.node.empty() || question.node == counters.node)) {
    const auto what = static_cast<metrics::Resettable>(question.resettable);
    reset(what);
    reset_counts(counters, what,
                 [tell, row = counters.node] { tell({inspect::encode_rows(std::vector{row})}); });
  } else {
    tell({});
  }
}

void NodeAnswers::reset(metrics::Resettable what) {
  const std::lock_guard lock(mutex_);
  if (what == metrics::Resettable::logins)
    http_logins_ = {};
  else
    resources_.clear();
}

void NodeAnswers::list_clients(Asked asked, const amqp091::ListingWish& wish, inspect::Form form,
                               Rows done) const {
  auto front_end = this->front_end();
  if (!front_end) return done("");
  front_end->collect(
      [node = settings_.node_name, asked, form,
       done = std::move(done)](const std::vector<amqp091::ConnectionListing>& listings) {
        done(client_rows(asked, listings, node, form));
      },
      wish);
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
  row.memory_limit = memory_limit_;
  row.disk_free_limit = disk_free_limit_;
  row.disk_free = runtime::free_disk_octets(settings_.data_dir);
  row.memory_alarm = memory_alarm_ && !catches_up();
  row.disk_alarm = disk_alarm_;
  row.fd_used = open_files();
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  row.fd_total = limit.rlim_cur;
  row.processors = static_cast<std::uint64_t>(sysconf(_SC_NPROCESSORS_ONLN));
  if (const auto front_end = this->front_end()) {
    row.more.connections = front_end->open_count();
    row.more.connection_limit = front_end->settings().connection_max;
  }
  note_resources(row);
  return row;
}

void NodeAnswers::note_resources(const inspect::Node& row) const {
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  const std::lock_guard lock(mutex_);
  // The first numbers count as those that it always had.
  using enum metrics::Resource;
  const metrics::Period now = resources_.value(memory) == 0
                                  ? metrics::Period()
                                  : metrics::period_at(runtime::wall_ms_now());
  resources_.set(memory, now, row.memory_used);
  resources_.set(disk_free, now, row.disk_free);
  resources_.set(files, now, row.fd_used);
  resources_.set(sockets, now, row.more.connections);
  resources_.set(context_switches, now, static_cast<std::uint64_t>(used.ru_nvcsw + used.ru_nivcsw));
}

inspect::Node NodeAnswers::self(const metrics::Moments& moments) const {
  inspect::Node row = self();
  inspect::MoreOfNode& more = row.more;
  more.rabbitmq_version = settings_.rabbitmq_version;
  more.data_dir = settings_.data_dir;
  more.config_files = settings_.files;
  if (!settings_.log_file.empty()) more.log_files.push_back(settings_.log_file);
  if (settings_.log_console) more.log_files.emplace_back("<stdout>");
  if (const auto front_end = this->front_end()) more.mechanisms = front_end->settings().mechanisms;
  more.listeners = listeners_of(settings_);
  more.mapped_octets = mapped_octets();
  more.silence_ms = static_cast<std::uint64_t>(settings_.dead_timeout_silent.count());
  const std::lock_guard lock(mutex_);
  more.http_logins = http_logins_;
  more.resources = resources_.read(moments);
  return row;
}

void NodeAnswers::count_http_login(bool succeeded) {
  const std::lock_guard lock(mutex_);
  ++(succeeded ? http_logins_.succeeded : http_logins_.failed);
}

metrics::Logins NodeAnswers::http_logins() const {
  const std::lock_guard lock(mutex_);
  return http_logins_;
}

std::vector<UsageRow> NodeAnswers::own_usage() const {
  std::vector<UsageRow> rows;
  if (const auto front_end = this->front_end())
    for (const metrics::UsageCount& each : front_end->usage().here())
      rows.push_back({standing_.self, std::to_underlying(each.what), each.owner, each.count});
  return rows;
}

}  // namespace warren
