#include "broker/service/backend/dead_letter_worker.h"

#include <algorithm>
#include <utility>

#include "broker/catalog/level_6.h"
#include "broker/catalog/topics/write_locks.h"
#include "broker/runtime/log.h"
#include "broker/service/backend/prepared_check.h"

namespace warren::service {

namespace {
constexpr std::size_t most_told_cycles = 1024;  // beyond this, cycles are reported again
constexpr std::uint64_t part_tag_flag = std::uint64_t{1} << 63;  // with the number of the upload

queue_group::DeadLetterObstacle obstacle_of(const queue_group::DeadLetterJob& job,
                                            const AddressedLetter& to) {
  using enum queue_group::DeadLetterObstacle;
  if (job.reason == queue::DeathReason::undecided) return none;
  if (!to.targets.empty()) return refused;
  return to.cycles.empty() ? unroutable : cycle;
}

// The letter counts as lost until a queue has stored it.
queue_group::DeadLetterAnswer first_answer(const queue_group::DeadLetterJob& job,
                                           const AddressedLetter& to) {
  return {job.queue,   job.number,          to.found || !job.route.retained,
          job.reached, job.reached.empty(), obstacle_of(job, to)};
}

// One full queue rejects the publish, although the others of its group have stored it.
bool is_stored_by(const AddressedLetter::Target& target, const queue::Outcome& outcome) {
  if (outcome.code != queue::OutcomeCode::rejected) return outcome.code == queue::OutcomeCode::ok;
  const auto has_accepted = [&](QueueId id) {
    return (outcome.value & queue::refusal_bit(id)) == 0;
  };
  return target.buries || (outcome.value != 0 && std::ranges::any_of(target.queues, has_accepted));
}

bool must_await_restore(const AddressedLetter& to, const catalog::Snapshot& catalog) {
  for (const AddressedLetter::Target& target : to.targets)
    for (const QueueId id : target.queues)
      if (catalog::awaits_restored_rows(catalog, id)) return true;
  return false;
}

}  // namespace

DeadLetterWorker::DeadLetterWorker(Groups& groups, Definitions& definitions, Answer answer)
    : groups_(groups), definitions_(definitions), answer_(std::move(answer)), key_(groups, this) {}

void DeadLetterWorker::take(GroupId source, std::vector<queue_group::DeadLetterJob> letters) {
  for (queue_group::DeadLetterJob& job : letters)
    unrouted_.push_back({source, std::move(job)});
  route_all();
}

void DeadLetterWorker::route_all() {
  while (!unrouted_.empty() && definitions_.may_route()) {
    Waiting letter = std::move(unrouted_.front());
    unrouted_.pop_front();
    start(std::move(letter));
  }
  if (!unrouted_.empty() && !std::exchange(awaits_lease_, true))
    definitions_.when_routable([this] {
      awaits_lease_ = false;
      route_all();
    });
  send_answers();
}

void DeadLetterWorker::start(Waiting letter) {
  const queue_group::DeadLetterJob& job = letter.job;
  AddressedLetter to = job.reason == queue::DeathReason::undecided
                           ? address_question(job, *definitions_.catalog())
                           : address_letter(job, *definitions_.catalog(), definitions_.self());
  tell_cycles(job, to.cycles);
  if (to.targets.empty()) return answer(letter.source, first_answer(job, to));
  if (must_await_restore(to, *definitions_.catalog())) {
    queue_group::DeadLetterAnswer later = first_answer(job, to);
    later.done = false;
    return answer(letter.source, std::move(later));
  }
  if (job.parts.empty()) return publish(letter, std::move(to), nullptr);
  const std::uint32_t number = last_upload_ + 1;
  last_upload_ += static_cast<std::uint32_t>(to.targets.size());
  uploads_.try_emplace(number, Upload{std::move(letter), std::move(to), number});
  fetch_part(number);
}

// Reports each cycle once, because every letter that goes round it finds it again.
void DeadLetterWorker::tell_cycles(const queue_group::DeadLetterJob& job,
                                   std::span<const QueueId> targets) {
  for (QueueId target : targets) {
    if (told_cycles_.size() >= most_told_cycles) told_cycles_.clear();
    if (!told_cycles_.emplace(job.queue, target).second) continue;
    const catalog::QueueInfo* queue = definitions_.catalog()->queue(target);
    runtime::log_warning(
        "dead-letter cycle: messages from queue '{}' in vhost '{}' are dropped instead of "
        "returning to queue '{}', which dead-lettered them before with no rejection in between. "
        "Check the dead-letter exchanges. This is logged once",
        job.route.queue, job.route.vhost, queue == nullptr ? "" : queue->name);
  }
}

void DeadLetterWorker::publish(const Waiting& letter, AddressedLetter to, const Upload* upload) {
  const std::uint64_t first = last_tag_ + 1;
  last_tag_ += to.targets.size();
  const queue_group::DeadLetterJob& job = letter.job;
  under_way_[first] = {letter.source, first_answer(job, to), job.route.retained, to.targets,
                       to.targets.size()};
  queue::Publish command = std::move(to.publish);
  const bool may_name_refusers = definitions_.catalog()->allows(catalog::level_6);
  for (std::size_t i = 0; i < to.targets.size(); ++i) {
    command.origin = {key_.value(), first + i};
    command.queues = to.targets[i].queues;
    command.names_refusers = may_name_refusers && command.queues.size() > 1;
    if (upload != nullptr) {
      command.upload = upload_id(*upload, i);
      command.upload_octets = upload->octets;
    }
    std::vector<queue::ClientCommand> commands;
    commands.emplace_back(command);
    groups_.submit(to.targets[i].group, std::move(commands));
  }
}

// Unless at-least-once is configured, a letter is lost if its queue refuses it or is gone. A
// retained letter is routed again.
bool DeadLetterWorker::has_it(const UnderWay& letter, const AddressedLetter::Target& target,
                              queue::OutcomeCode code) {
  switch (code) {
    case queue::OutcomeCode::ok:
      return true;
    case queue::OutcomeCode::rejected:
      return !letter.retained || target.buries;
    case queue::OutcomeCode::queue_gone:
      return !letter.retained;
    default:
      return false;
  }
}

// The outcome of a part does not matter: should one be lost, its letter is refused.
void DeadLetterWorker::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const queue::CommandOutcome& told : outcomes) {
    if ((told.origin.tag & part_tag_flag) != 0) {
      on_part_decided(static_cast<std::uint32_t>(told.origin.tag));
      continue;
    }
    auto at = under_way_.upper_bound(told.origin.tag);
    if (at == under_way_.begin()) continue;
    --at;
    UnderWay& letter = at->second;
    const std::uint64_t number = told.origin.tag - at->first;
    if (number >= letter.targets.size()) continue;
    const AddressedLetter::Target& target = letter.targets[number];
    if (is_stored_by(target, told.outcome)) letter.answer.is_lost = false;
    if (has_it(letter, target, told.outcome.code))
      letter.answer.reached.insert(letter.answer.reached.end(), target.queues.begin(),
                                   target.queues.end());
    else
      letter.answer.done = false;
    if (--letter.left > 0) continue;
    answer(letter.source, std::move(letter.answer));
    under_way_.erase(at);
  }
  send_answers();
}

// --- Large bodies, each by itself.

void DeadLetterWorker::fetch_part(std::uint32_t number) {
  const Upload& upload = uploads_.at(number);
  groups_.ask(upload.letter.source, queue_group::FetchPart{upload.letter.job.parts[upload.sent].at},
              [this, number](const Result<std::optional<Bytes>>& octets) {
                on_part(number, octets);
                send_answers();
              });
}

void DeadLetterWorker::on_part(std::uint32_t number, const Result<std::optional<Bytes>>& octets) {
  if (!octets || !*octets) return give_up(number);
  Upload& upload = uploads_.at(number);
  const Bytes& part = **octets;
  upload.octets += part.size();
  ++upload.sent;
  // A local group stays writable while its node is unreachable, so its outcome is awaited.
  upload.awaited = 1;
  for (std::size_t i = 0; i < upload.to.targets.size(); ++i) {
    const bool is_awaited = is_local(upload.to.targets[i].group);
    if (is_awaited) ++upload.awaited;
    std::vector<queue::ClientCommand> commands;
    commands.emplace_back(queue::Part{{key_.value(), is_awaited ? part_tag_flag | number : 0},
                                      upload_id(upload, i),
                                      {part.owner(), {}, {}, {}, part.view(), /*dead_letter=*/true},
                                      upload.to.targets[i].queues});
    groups_.submit(upload.to.targets[i].group, std::move(commands));
  }
  on_part_decided(number);
}

void DeadLetterWorker::on_part_decided(std::uint32_t number) {
  if (--uploads_.at(number).awaited == 0) await_room(number);
}

// Continues with the next part, or the end, once every target is writable.
void DeadLetterWorker::await_room(std::uint32_t number) {
  const Upload& upload = uploads_.at(number);
  for (const AddressedLetter::Target& target : upload.to.targets)
    if (!groups_.writable(target.group))
      return groups_.when_writable(target.group, [this, number] {
        await_room(number);
        send_answers();
      });
  if (upload.sent < upload.letter.job.parts.size())
    fetch_part(number);
  else
    end_upload(number);
}

void DeadLetterWorker::end_upload(std::uint32_t number) {
  Upload whole = std::move(uploads_.extract(number).mapped());
  AddressedLetter to = std::move(whole.to);
  publish(whole.letter, std::move(to), &whole);
}

void DeadLetterWorker::give_up(std::uint32_t number) {
  const Upload lost = std::move(uploads_.extract(number).mapped());
  for (std::size_t i = 0; i < lost.to.targets.size(); ++i) {
    std::vector<queue::ClientCommand> commands;
    commands.emplace_back(queue::DropUpload{{key_.value(), 0}, upload_id(lost, i)});
    groups_.submit(lost.to.targets[i].group, std::move(commands));
  }
  const queue_group::DeadLetterJob& job = lost.letter.job;
  answer(lost.letter.source, {job.queue, job.number, false, job.reached});
}

void DeadLetterWorker::answer(GroupId source, queue_group::DeadLetterAnswer answer) {
  answers_[source].push_back(std::move(answer));
}

void DeadLetterWorker::send_answers() {
  for (auto& [source, told] : std::exchange(answers_, {}))
    answer_(source, std::move(told));
}

}  // namespace warren::service
