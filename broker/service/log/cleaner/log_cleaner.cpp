#include "broker/service/log/cleaner/log_cleaner.h"

#include <fmt/format.h>

#include <algorithm>
#include <any>
#include <functional>
#include <utility>

#include "broker/runtime/log.h"
#include "broker/runtime/reactor.h"

namespace warren::service {

namespace {

// A group without a quorum must not keep the cleaner from the streams of the others.
constexpr Milliseconds clean_command_time_limit{15'000};
constexpr Milliseconds cleaner_pause_poll{250};
// Handling a row takes about as long as handling this many bytes.
constexpr std::uint64_t cleaned_row_cost_bytes = 128;

class CleanerInbox final : public PartWorker {
 public:
  CleanerInbox(runtime::Scheduler& reactor, LogCleaner& cleaner)
      : reactor_(reactor), cleaner_(cleaner) {}

  void take(GroupId, std::any work) override {
    reactor_.post(
        [&cleaner = cleaner_, stream = std::any_cast<QueueId>(work)] { cleaner.on_due(stream); });
  }

 private:
  runtime::Scheduler& reactor_;
  LogCleaner& cleaner_;
};

bool is_batch_in_parts(const LogItem& item) {
  return !item.parts.empty() && item.content.is_batch() &&
         item.row.kind == stream_log::RowKind::records;
}

}  // namespace

LogCleaner::LogCleaner(CleanerConfig config, const Ports& ports)
    : config_(std::move(config)),
      ports_(ports),
      backlog_(config_.times.interval),
      job_timer_(ports.reactor),
      expiry_timer_(ports.reactor),
      thread_(config_.has_thread ? std::make_unique<runtime::Reactor>("cleaner") : nullptr) {}

std::unique_ptr<PartWorker> LogCleaner::make_worker() {
  return std::make_unique<CleanerInbox>(ports_.reactor, *this);
}

void LogCleaner::on_due(QueueId stream) {
  if (is_stopped_) return;
  backlog_.add(stream, ports_.reactor.now());
  begin_next();
}

void LogCleaner::request_turn(std::function<void()> begin) {
  ports_.reactor.post([this, begin = std::move(begin)] {
    waiting_turns_.push_back(begin);
    begin_next();
  });
}

// Passes and lent turns alternate, so that neither starves.
void LogCleaner::end_turn(std::uint64_t regrouped_bytes) {
  ports_.reactor.post([this, regrouped_bytes] {
    has_lent_turn_ = false;
    reading_.regrouped_bytes += regrouped_bytes;
    if (!is_stopped_) begin_job();
    begin_next();
  });
}

void LogCleaner::stop() {
  is_stopped_ = true;
  job_.reset();
  job_timer_.cancel();
  expiry_timer_.cancel();
}

void LogCleaner::begin_next() {
  if (job_ || has_lent_turn_ || is_stopped_) return;
  if (waiting_turns_.empty()) return begin_job();
  has_lent_turn_ = true;
  waiting_turns_.front()();
  waiting_turns_.pop_front();
  report();
}

// A stream may have waited for long, so its plan is made only now.
void LogCleaner::begin_job() {
  while (const auto stream = backlog_.take()) {
    const catalog::QueueInfo* info = ports_.definitions.catalog()->queue(*stream);
    if (info == nullptr) continue;
    Job& job = job_.emplace();
    job.stream = *stream;
    job.group = info->group;
    ByteWriter query;
    query.varint(stream->value);
    ports_.groups.ask(job.group,
                      queue_group::PartQuery{queue::cleaner_part_id, Bytes(query.take())},
                      job.guard.guard(std::bind_front(&LogCleaner::on_plan, this)));
    break;
  }
  report();
}

void LogCleaner::on_plan(const Result<std::optional<Bytes>>& answer) {
  if (!answer) return fail_job(answer.error().text);
  const auto plan = *answer ? stream_log::CleaningPlan::decode((*answer)->view()) : std::nullopt;
  if (!plan) return end_job();
  job_->pass = std::make_shared<CleaningPass>(*plan, config_.limits, ports_.memory);
  advance();
}

void LogCleaner::advance() {
  const BootTime now = ports_.reactor.now();
  if (pause_.holds(*ports_.definitions.catalog(), now))
    return job_timer_.start(cleaner_pause_poll, [this] { advance(); });
  if (now < paced_until_) return job_timer_.start(paced_until_ - now, [this] { advance(); });
  paced_until_ = now;
  report();
  if (!job_->cleaned) job_->cleaned = job_->pass->take_command();
  if (job_->cleaned) return commit();
  ports_.log.read({.stream = job_->stream,
                   .from = job_->pass->next(),
                   .max_bytes = config_.read_bytes,
                   .waits = false,
                   .obeys_pause = false,
                   .isolation = queue_group::Isolation::uncommitted},
                  job_->guard.guard(std::bind_front(&LogCleaner::on_page, this)));
}

// A batch in parts is taken alone, so that only one is in memory.
void LogCleaner::on_page(Result<LogPage> page) {
  if (!page)
    return page.error().code == ReplyCode::not_found ? end_job() : fail_job(page.error().text);
  if (page->stable() < std::min(page->end, job_->pass->end()))
    return fail_job("the replica that was read has not yet applied the end of a transaction");
  if (!page->items.empty() && is_batch_in_parts(page->items.front()))
    return read_parts(std::move(page->items.front()), {});
  std::vector<StoredRow> rows;
  rows.reserve(page->items.size());
  for (LogItem& item : page->items) {
    if (is_batch_in_parts(item)) break;
    rows.push_back({item.row, std::move(item.content), {}});
  }
  process(std::move(rows));
}

void LogCleaner::read_parts(LogItem item, std::vector<Bytes> parts) {
  if (parts.size() == item.parts.size())
    return process({{item.row, std::move(item.content), std::move(parts)}});
  const queue::BodyPart wanted = item.parts[parts.size()];
  auto arrived = [this, wanted, item = std::move(item), parts = std::move(parts)](
                     const Result<std::optional<queue::Content>>& part) mutable {
    if (!part) return fail_job(part.error().text);
    if (!*part || (*part)->body.size() != wanted.size)
      return fail_job(
          fmt::format("its batch at offset {} was removed during a pass", item.row.offset));
    parts.emplace_back((*part)->owner, (*part)->body);
    read_parts(std::move(item), std::move(parts));
  };
  ports_.log.read_part(job_->group, wanted.at, job_->guard.guard(std::move(arrived)));
}

void LogCleaner::process(std::vector<StoredRow> rows) {
  std::uint64_t bytes = 0;
  for (const StoredRow& stored : rows) {
    bytes += stored.content.size();
    for (const Bytes& part : stored.parts)
      bytes += part.size();
  }
  reading_.read_bytes += bytes;
  charge(bytes + (rows.size() * cleaned_row_cost_bytes));
  const std::function<void(Result<void>)> taken = job_->guard.guard(
      [this](const Result<void>& result) { result ? advance() : fail_job(result.error().text); });
  worker().post(
      [pass = job_->pass, rows = std::move(rows),
       is_low_on_disk = config_.is_low_on_disk && config_.is_low_on_disk(),
       done = runtime::posting(ports_.reactor, taken)] { done(pass->take(rows, is_low_on_disk)); });
}

void LogCleaner::commit() {
  if (!key_) key_ = GroupKey(ports_.groups, this);
  CleanedRows& cleaned = *job_->cleaned;
  std::vector<queue::ClientCommand> commands;
  commands.reserve(cleaned.replacements.size() + 1);
  for (records::CleanedBatch& batch : std::exchange(cleaned.replacements, {}))
    commands.emplace_back(publish_of(std::move(batch)));
  commands.emplace_back(queue::PartCommand{
      {key_.value(), ++awaited_tag_}, queue::cleaner_part_id, cleaned.command.encode()});
  ports_.groups.submit_whole(job_->group, std::move(commands));
  charge(cleaned.replacement_bytes);
  job_timer_.start(clean_command_time_limit, [this] {
    fail_job("its group did not commit a change in time. Check that a quorum of its replicas runs");
  });
}

// Sends the start of a large batch ahead, and returns the command with its end.
queue::Publish LogCleaner::publish_of(records::CleanedBatch batch) {
  const auto owner = std::make_shared<const records::CleanedBatch>(std::move(batch));
  queue::Publish publish;
  publish.origin = {key_.value(), 0};
  publish.queues = {job_->stream};
  publish.persistent = true;
  publish.restored.as = queue::RestoredAs::replacement;
  std::string_view body = owner->body;
  if (body.size() > config_.part_bytes)
    publish.upload = queue::upload_of(key_.value(), ++last_upload_);
  for (; body.size() > config_.part_bytes; body.remove_prefix(config_.part_bytes)) {
    const queue::Content part{.owner = owner, .body = body.substr(0, config_.part_bytes)};
    ports_.groups.submit(job_->group,
                         {queue::Part{publish.origin, publish.upload, part, publish.queues}});
    publish.upload_octets += config_.part_bytes;
  }
  publish.content = {.owner = owner, .body = body, .native = owner->native};
  return publish;
}

void LogCleaner::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const auto& [origin, outcome] : outcomes) {
    if (origin.tag != awaited_tag_ || !job_) continue;
    job_timer_.cancel();
    if (outcome.code == queue::OutcomeCode::ok)
      on_committed();
    else if (outcome.code == queue::OutcomeCode::rejected)
      fail_job("its rows have changed during a pass");
    else
      end_job();  // the stream is gone, is not compacted any more, or has another leader
  }
}

void LogCleaner::on_committed() {
  const CleanedRows cleaned = *std::exchange(job_->cleaned, std::nullopt);
  reading_.written_bytes += cleaned.replacement_bytes;
  reading_.removed_records += cleaned.removed_records;
  if (!job_->pass->is_done()) return advance();
  const auto& progress = cleaned.command.progress;
  if (!progress)
    return fail_job(
        "a node is low on disk space, so batches that would shrink only a little are "
        "not rewritten. Free some space");
  ++reading_.passes;
  if (backlog_.forget(job_->stream))
    runtime::log_info("{} is cleaned again", name_of(job_->stream));
  if (progress->goal > progress->cleaned_to) backlog_.add(job_->stream, ports_.reactor.now());
  end_job();
}

void LogCleaner::fail_job(const std::string& reason) {
  ++reading_.failed_passes;
  const std::string problem =
      fmt::format("{} cannot be cleaned: {}", name_of(job_->stream), reason);
  if (backlog_.on_failed(job_->stream, problem, ports_.reactor.now()))
    runtime::log_warning("{}", problem);
  else
    runtime::log_debug("{}", problem);
  if (!expiry_timer_.is_active())
    expiry_timer_.start_every(config_.times.interval, [this] {
      backlog_.expire(ports_.reactor.now());
      if (!backlog_.has_failures()) expiry_timer_.cancel();
      report();
    });
  end_job();
}

// Freeing a large map would delay the reactor.
void LogCleaner::end_job() {
  if (job_->pass) worker().post([pass = std::move(job_->pass)] {});
  job_.reset();
  ++awaited_tag_;
  begin_next();
}

std::string LogCleaner::name_of(QueueId stream) const {
  const catalog::QueueInfo* info = ports_.definitions.catalog()->queue(stream);
  return info == nullptr ? "a deleted stream"
                         : fmt::format("stream '{}' in vhost '{}'", info->name, info->vhost);
}

void LogCleaner::charge(std::uint64_t bytes) {
  paced_until_ +=
      BootTime(static_cast<BootTime::rep>(bytes * 1'000'000'000 / config_.bytes_per_second));
}

void LogCleaner::report() {
  reading_.due_streams = backlog_.size() + (job_ && !backlog_.contains(job_->stream) ? 1 : 0);
  reading_.stuck_streams = backlog_.stuck_streams();
  reading_.problem = backlog_.problem();
  config_.meter->set(reading_);
}

runtime::Scheduler& LogCleaner::worker() {
  return thread_ ? *thread_ : ports_.reactor;
}

}  // namespace warren::service
