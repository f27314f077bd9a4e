#include "broker/archive/writer/uploader.h"

#include <fmt/format.h>

#include <utility>

#include "broker/archive/writer/claims.h"
#include "broker/cluster/lane/lanes.h"

namespace warren::archive {

namespace {

constexpr Milliseconds answer_period{1000}, snapshot_poll_period{50};

}  // namespace

proto::UploadReply failed_upload(const std::string& why) {
  proto::UploadReply reply;
  reply.set_error(why);
  return reply;
}

Uploader::Uploader(const Config& config, const Surroundings& around, std::size_t most_uploads)
    : config_(config),
      around_(around),
      most_uploads_(most_uploads),
      inbox_(around.lanes.of(catalog_group_id).reactor()),
      timer_(inbox_.reactor()) {}

void Uploader::on_request(const proto::UploadRequest& request,
                          peers::Respond<UploadQuery> respond) {
  if (request.number() < number_ || request.incarnation() == 0 ||
      request.incarnation() != around_.node_status.incarnation.load().value)
    return respond(failed_upload("the node has restarted, or the metadata leader has changed"));
  if (request.number() > number_) begin(request);
  if (!job_) return respond(result_);
  proto::UploadReply running;
  running.set_is_running(true);
  if (const auto earlier = std::exchange(respond_, std::move(respond))) earlier(running);
  timer_.start(answer_period, [this, running] { std::exchange(respond_, nullptr)(running); });
}

void Uploader::cancel() {
  if (!job_) return;
  fail_job({.text = "the upload was cancelled"});
  finish();
}

void Uploader::begin(const proto::UploadRequest& request) {
  cancel();
  number_ = request.number();
  const auto bucket = around_.open_bucket(request.url());
  if (!bucket) {
    result_ = failed_upload(bucket.error().text);
    return;
  }
  const BootTime now = inbox_.reactor().now();
  job_ = std::make_unique<Job>(inbox_.reactor());
  job_->request = request;
  job_->bucket = *bucket;
  job_->ends_at = now + config_.job_time;
  job_->tasks.assign(request.tasks().begin(), request.tasks().end());
  if (claimed_timeline_ == request.timeline() && now < claimed_until_) return advance();
  job_->is_waiting = true;
  find_claim(job_->claims.emplace(inbox_.reactor(), *bucket), request.timeline(),
             [this, now](const Result<void>& found) {
               job_->is_waiting = false;
               if (!found) fail_job(found.error());
               claimed_timeline_ = found ? job_->request.timeline() : "";
               claimed_until_ = now + config_.claim_period;
               advance();
             });
}

void Uploader::advance() {
  if (!job_ || job_->is_waiting) return;
  if (!job_->tasks.empty() || job_->shared.size() > 0) {
    if (uploads_ >= most_uploads_) return;
    if (!job_->tasks.empty() && job_->shared.size() < config_.object_bytes) return read_next();
    upload(DataName::shared, std::exchange(job_->shared, {}));
    return advance();
  }
  if (job_->uploads == 0) finish();
}

void Uploader::read_next() {
  job_->is_waiting = true;
  const proto::UploadTask& task = job_->tasks.front();
  const RunOrder order{GroupId(task.group()), raft::Index(task.after()),
                       raft::Index(task.through()),
                       job_->request.kind() == proto::UploadRequest::BASE, config_.object_bytes};
  cluster::Lane& lane = around_.lanes.of(order.group);
  // Each handler runs after the wait has ended, and is followed by the next step.
  const auto step = [this](auto handler) {
    return job_->inbox.to([this, handler](auto result) {
      job_->is_waiting = false;
      if (!job_->has_failed) (this->*handler)(std::move(result));
      advance();
    });
  };
  if (job_->request.kind() != proto::UploadRequest::STATE)
    lane.reactor().post(
        [&lane, order, done = step(&Uploader::on_run)] { read_run(lane, order, done); });
  else if (!job_->state)
    lane.reactor().post([&lane, order, done = step(&Uploader::on_state_opened)] {
      done(open_state(lane, order.group, order.through));
    });
  else
    lane.reactor().post([&lane, order, state = job_->state, done = step(&Uploader::on_parts)] {
      read_state(lane, order.group, state, order.max_bytes, done);
    });
}

// Groups take turns. One that cannot be read does not stop the others.
void Uploader::on_run(Result<ReadRun> run) {
  proto::UploadTask task = job_->tasks.front();
  job_->tasks.pop_front();
  if (!run) return job_->reply.set_error(run.error().text);
  proto::UploadedEntries& read = job_->read[task.group()];
  read.set_group(task.group());
  read.set_through(run->head.through.value);
  read.set_term(run->term.value);
  // With a state from before a reset, a restored node would apply the entry that has failed.
  read.set_exact_from(
      std::max({read.exact_from(), run->head.exact_from.value, run->reset_at.value}));
  read.set_bytes(read.bytes() + run->payload.size());
  read.set_live_bytes(run->live_bytes);
  read.set_lacks_space(read.lacks_space() || run->lacks_space);
  task.set_after(read.through());
  const bool continues = task.after() < task.through() && inbox_.reactor().now() < job_->ends_at;
  if (continues) job_->tasks.push_back(task);
  // A shared object is named later than its runs were read, so it takes only a group's last run.
  if (!continues && job_->request.kind() == proto::UploadRequest::LOG &&
      task.group() != catalog_group_id.value && run->payload.size() < config_.shared_run_bytes)
    return job_->shared.append(run->payload);
  read.set_own_objects(read.own_objects() + 1);
  upload(run->head.group, std::move(run->payload));
}

void Uploader::on_state_opened(Result<OpenState> state) {
  if (!state) return fail_job(state.error());
  job_->state = *std::move(state);
  if (job_->state) return;
  if (inbox_.reactor().now() >= job_->ends_at)
    return fail_job({.text = fmt::format("group {} writes no snapshot: run 'warrenctl diagnose'",
                                         job_->tasks.front().group())});
  job_->is_waiting = true;
  job_->retry.start(snapshot_poll_period, [this] { read_next(); });
}

void Uploader::on_parts(Result<Payload> parts) {
  if (!parts) return fail_job(parts.error());
  const GroupId group(job_->tasks.front().group());
  if (parts->size() > 0) {
    // An open state keeps the files of all groups.
    if (inbox_.reactor().now() > job_->ends_at + config_.claim_period &&
        around_.lanes.of(group).groups().store().is_short_of_space())
      return fail_job({.text = "the bucket is too slow for a node that is short of disk space"});
    return upload(raft::GroupId(group.value), *std::move(parts));
  }
  proto::ArchivedState& state = *job_->reply.mutable_state();
  state.set_number(number_);
  state.set_objects(static_cast<std::uint32_t>(job_->reply.objects()));
  state.set_bytes(job_->reply.bytes());
  state.set_index(job_->state->meta().index.value);
  state.set_term(job_->state->meta().term.value);
  job_->state.reset();
  job_->tasks.clear();
}

void Uploader::upload(raft::GroupId group, Payload payload) {
  proto::UploadReply& reply = job_->reply;
  DataName name{DataName::Kind::log, group, number_, 0,
                static_cast<std::uint32_t>(reply.objects())};
  if (job_->request.kind() == proto::UploadRequest::STATE) name.kind = DataName::Kind::state;
  if (job_->request.kind() == proto::UploadRequest::BASE)
    name = {DataName::Kind::base, group, job_->request.base(), number_, name.ordinal};
  reply.set_objects(reply.objects() + 1);
  reply.set_bytes(reply.bytes() + payload.size());
  if (group == DataName::shared)
    reply.set_shared_bytes(reply.shared_bytes() + payload.size() + config_.request_bytes);
  ++uploads_;
  ++job_->uploads;
  const auto on_uploaded = [this, number = number_](const Result<void>& uploaded) {
    --uploads_;
    if (job_ && number == number_) {
      --job_->uploads;
      if (!uploaded) fail_job(uploaded.error());
    }
    advance();
  };
  const std::string text = name.in(job_->request.timeline());
  job_->bucket->put(text, std::move(payload).seal(text), inbox_.to(on_uploaded));
}

void Uploader::fail_job(const Error& error) {
  if (!std::exchange(job_->has_failed, true)) job_->reply.set_error(error.text);
  job_->tasks.clear();
  job_->shared = {};
  job_->state.reset();
}

void Uploader::finish() {
  const std::unique_ptr<Job> job = std::move(job_);
  for (const auto& [group, read] : job->read)
    *job->reply.add_entries() = read;
  result_ = job->has_failed ? failed_upload(job->reply.error()) : job->reply;
  timer_.cancel();
  if (respond_) std::exchange(respond_, nullptr)(result_);
}

}  // namespace warren::archive
