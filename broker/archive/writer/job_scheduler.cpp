#include "broker/archive/writer/job_scheduler.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/cluster/lane/lanes.h"

namespace warren::archive {

namespace {
constexpr Milliseconds job_answer_time_limit{3000};  // a node answers each second
}  // namespace

JobScheduler::JobScheduler(Parts parts)
    : with_(std::move(parts)), inbox_(with_.around.lanes.of(catalog_group_id).reactor()) {}

// A leader may have handed over because its reads hang, and its job would then never end.
void JobScheduler::set_leaders(Leaders leaders) {
  leaders_ = std::move(leaders);
  std::erase_if(jobs_, [this](const auto& job) {
    return std::ranges::any_of(job.second.tasks(), [&](const proto::UploadTask& task) {
      return leaders_[task.group()].node != job.first.node;
    });
  });
}

Number JobScheduler::open_number() const {
  Number least = with_.last_number + 1;
  for (const auto& [slot, job] : jobs_)
    if (slot.is_log) least = std::min(least, job.number());
  return least;
}

std::vector<std::uint32_t> JobScheduler::led_groups(NodeId node) const {
  std::vector<std::uint32_t> groups;
  for (std::uint32_t group = 0; group < leaders_.size(); ++group)
    if (leaders_[group].node == node) groups.push_back(group);
  return groups;
}

// States come before bases. Groups take turns, because a base can take hours.
std::optional<proto::UploadRequest> JobScheduler::next_job(Slot slot) {
  std::vector<std::uint32_t> groups = led_groups(slot.node);
  if (slot.is_log) {
    proto::UploadRequest job;
    for (const std::uint32_t group : groups)
      if (const auto task = with_.progress.log_task(group)) *job.add_tasks() = *task;
    return job.tasks().empty() ? std::nullopt : std::optional(job);
  }
  std::uint32_t& last = last_copied_[slot.node];
  std::ranges::rotate(groups, std::ranges::upper_bound(groups, last));
  for (const std::uint32_t group : groups)
    if (auto job = with_.progress.state_job(group)) {
      last = group;
      return job;
    }
  for (const std::uint32_t group : groups)
    if (auto job = with_.progress.base_job(group, with_.last_number + 1, with_.setting.keep)) {
      last = group;
      return job;
    }
  return std::nullopt;
}

void JobScheduler::start_jobs() {
  std::set<Slot> slots = troubled_;
  for (const Leader& leader : leaders_)
    slots.insert({{leader.node, true}, {leader.node, false}});
  const auto catalog = with_.around.node_status.catalog();
  for (const Slot slot : slots) {
    if (jobs_.contains(slot) || failed_.contains(slot)) continue;
    const catalog::NodeInfo* node = catalog->node(slot.node);
    auto job = node != nullptr ? next_job(slot) : std::nullopt;
    if (!job) {
      note(slot, {});
      continue;
    }
    job->set_number(++with_.last_number);
    job->set_incarnation(node->incarnation.value);
    job->set_url(with_.setting.url);
    job->set_timeline(with_.timeline);
    jobs_[slot] = *std::move(job);
    ask(slot);
  }
}

void JobScheduler::ask(Slot slot) {
  with_.around.wire.ask<UploadQuery>(
      slot.node, jobs_.at(slot), job_answer_time_limit,
      inbox_.to(std::bind_front(&JobScheduler::on_reply, this, slot, jobs_.at(slot).number())));
}

void JobScheduler::on_reply(Slot slot, Number number,
                            const std::optional<proto::UploadReply>& reply) {
  if (!jobs_.contains(slot) || jobs_.at(slot).number() != number) return;
  if (reply && reply->is_running()) return ask(slot);
  const proto::UploadRequest job = std::move(jobs_.extract(slot).mapped());
  if (reply) with_.progress.on_uploaded(job, *reply);
  if (reply && reply->error().empty()) {
    note(slot, {});
  } else {
    failed_.insert(slot);
    note(slot, fail(ReplyCode::internal_error,
                    fmt::format("{}: {}", with_.around.node_status.name_of(slot.node),
                                reply ? reply->error() : "no answer: run 'warrenctl diagnose'")));
  }
  with_.on_finished();
}

void JobScheduler::note(Slot slot, const Result<void>& result) {
  if (!result) troubled_.insert(slot);
  if (result && troubled_.erase(slot) == 0) return;
  with_.problems.note(fmt::format("upload {} {}", slot.node.value, slot.is_log), result,
                      inbox_.reactor().now());
}

}  // namespace warren::archive
