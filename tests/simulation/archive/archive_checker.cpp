#include "tests/simulation/archive/archive_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/archive/format/names.h"
#include "proto/archive.pb.h"

namespace warren::simulation {

namespace {

// Such a queue removes no message by itself, and any client can get each of them.
bool keeps_its_messages(QueueKind kind) {
  using enum QueueKind;
  return kind == plain || kind == priorities || kind == rejects || kind == fills ||
         kind == selective || kind == takes_once;
}

}  // namespace

ArchiveChecker::ArchiveChecker(Cluster& cluster, const Workload& workload, SimBucket& bucket,
                               Milliseconds keep)
    : cluster_(cluster),
      world_(cluster.world),
      workload_(workload),
      bucket_(bucket),
      moments_(world_, bucket, *cluster.committed_logs, keep) {
  bucket.on_created = std::bind_front(&ArchiveChecker::on_created, this);
  bucket.on_deleted = std::bind_front(&ArchiveChecker::on_deleted, this);
  cluster.checkers.after_confirm = [this](const Key& key, QueueId queue) {
    confirms_.push_back({world_.now(), key, queue});
  };
  bucket.put_foreign("notes.txt");
  bucket.put_foreign(std::string(archive::claims_prefix) + "notes.txt");
}

// The first moment after a copy of live entries is the one most likely to lack some.
void ArchiveChecker::on_created(const SimBucket::Sender& sender, const std::string& name) {
  if (world_.chance(20)) bucket_.put_foreign(name + ".bak");
  const WrittenMoment* written = moments_.on_created(sender, name);
  if (written == nullptr) return;
  std::uint64_t copied = 0;
  for (const proto::ArchivedGroup& group : written->moment.record->groups())
    copied += group.exact_from() + group.base().through();
  const bool follows_copy = std::exchange(copied_through_, copied) != copied;
  if (world_.faulty && faulty_restores_left_ > 0 && world_.chance(500)) {
    --faulty_restores_left_;
    ++world_.tally["restore under faults"];
    restore(*written);
  } else if (restores_left_ > 0 && world_.chance(follows_copy ? 250 : 50)) {
    --restores_left_;
    restore(follows_copy ? *written : any_kept());
  } else if (follows_copy || world_.chance(200)) {
    verify(*written);
  }
}

void ArchiveChecker::on_deleted(const SimBucket::Sender& sender,
                                const std::vector<std::string>& names) {
  moments_.on_deleted(sender, names);
  const std::string timeline = names.front().substr(0, names.front().find('/'));
  if (world_.failed() || !archive::DataName::parse(timeline, names.front())) return;
  has_pruned_ = true;
  if (const auto kept = moments_.kept(); !kept.empty()) verify(*kept.front());
}

// The newest moment is always kept.
const WrittenMoment& ArchiveChecker::any_kept() {
  const std::vector<const WrittenMoment*> kept = moments_.kept();
  return *kept.at(world_.draw(0, kept.size() - 1));
}

bool ArchiveChecker::has_archived(const std::vector<raft::Index>& ends) const {
  const WrittenMoment* newest = moments_.newest();
  return newest != nullptr && newest->moment.positions.size() >= ends.size() &&
         std::equal(ends.begin(), ends.end(), newest->moment.positions.begin(), std::less_equal());
}

bool ArchiveChecker::is_kept(std::uint64_t time_ms) const {
  return std::ranges::any_of(moments_.kept(),
                             [&](const auto* one) { return one->moment.time_ms == time_ms; });
}

void ArchiveChecker::check_restores() {
  restore(any_kept());
  if (!world_.failed()) restore(*moments_.newest());
}

void ArchiveChecker::report(const WrittenMoment& written, const std::string& what) {
  world_.violation(
      fmt::format("moment {} of {} {}", written.moment.time_ms, written.record_name, what));
}

void ArchiveChecker::verify(const WrittenMoment& written) {
  const auto read =
      archive::verify(bucket_.reader(), written.moment, [](const auto&) { return true; });
  if (!read) report(written, "cannot be restored: " + read.error().text);
}

// The new node takes the name of one of the source's.
void ArchiveChecker::restore(const WrittenMoment& written) {
  world_.note(fmt::format("moment {} is restored", written.moment.time_ms));
  moments_.check_lookup(written);
  const auto disk = RestoredDisk::make(bucket_.reader(), written.moment, NodeId(1));
  if (!disk) return report(written, "cannot be restored: " + disk.error().text);
  if (const std::string what = disk->difference(cluster_.config, *cluster_.committed_logs);
      !what.empty())
    return report(written, "is restored wrongly: " + what);
  count_cases(written.moment, *disk);
  if (starts_left_ > 0 && world_.chance(400)) {
    --starts_left_;
    start_node(written, NodeId(disk->restored().member.node));
  }
}

void ArchiveChecker::count_cases(const archive::Moment& moment, const RestoredDisk& disk) {
  ++world_.tally["archive restored"];
  if (has_pruned_) ++world_.tally["restore after pruning"];
  if (disk.has_trimmed_entries()) ++world_.tally["restore with trimmed entries"];
  for (const proto::ArchivedGroup& group : moment.record->groups()) {
    if (group.base().through() != 0) ++world_.tally["restore from a base"];
    if (group.exact_from() > group.base().through()) ++world_.tally["restore from a sparse log"];
    if (group.is_failed()) ++world_.tally["restore with a failed group"];
  }
}

void ArchiveChecker::start_node(const WrittenMoment& written, NodeId node) {
  const auto disk = RestoredDisk::make(bucket_.reader(), written.moment, node);
  if (!disk) return report(written, "cannot be restored: " + disk.error().text);
  const RestoredNode::Messages expected = unsettled_confirms(written);
  if (const std::string what = RestoredNode(world_.seed(), *disk).check(expected); !what.empty())
    return report(written, "gives a wrong node: " + what);
  ++world_.tally["restored node serves"];
  for (const auto& [queue, keys] : expected)
    world_.tally["restored node delivers a confirmed message"] += keys.size();
}

RestoredNode::Messages ArchiveChecker::unsettled_confirms(const WrittenMoment& written) const {
  const CommittedLogs& logs = *cluster_.committed_logs;
  const std::map<QueueId, GroupId> queues = workload_.queues();
  RestoredNode::Messages messages;
  for (const auto& [at, key, queue] : confirms_)
    if (written.clock.wall(at).value < written.moment.time_ms && queues.contains(queue) &&
        keeps_its_messages(cluster_.checkers.kind_of(queue)))
      messages[queue].insert(key);
  for (GroupId group(1); group.value < written.moment.positions.size(); ++group) {
    const auto source = ReplayedGroup::of_source(group, cluster_.config, logs,
                                                 written.moment.positions[group.value]);
    for (const auto& [queue, ordinal, message] : source.value().settled()) {
      if (!messages.contains(queue)) continue;
      const auto contents =
          cluster_.contents.get(group, logs.find(group, raft::Index(message.entry.value))->entry);
      messages[queue].erase(Key::parse(contents->messages.at(message.slot.value).body));
    }
  }
  return messages;
}

}  // namespace warren::simulation
