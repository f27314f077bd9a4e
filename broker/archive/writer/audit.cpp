#include "broker/archive/writer/audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "broker/base/ids.h"

namespace warren::archive {

namespace {

struct AuditPass {
  ObjectCount count;
  std::string timeline;
  Audited done;
  std::vector<std::pair<std::string, std::string>> listings{};  // each a prefix, and its start
  std::uint64_t listed = 0;
};

void continue_audit(BucketClient& bucket, const std::shared_ptr<AuditPass>& pass) {
  if (pass->listings.empty()) return pass->done(pass->count.check(), pass->listed);
  const auto [prefix, after] = pass->listings.back();
  pass->listings.pop_back();
  const auto visit = [pass](const std::string& text) {
    ++pass->listed;
    const auto name = DataName::parse(pass->timeline, text);
    if (name && name->kind == DataName::Kind::log && name->number > pass->count.log_to())
      return BucketClient::Verdict::stop;
    if (name) pass->count.add(*name);
    return BucketClient::Verdict::keep;
  };
  bucket.walk(prefix, after, visit, [&bucket, pass](const Result<void>& listed) {
    listed ? continue_audit(bucket, pass) : pass->done(listed, pass->listed);
  });
}

}  // namespace

ObjectCount::ObjectCount(std::string timeline, proto::ArchiveRecord record)
    : timeline_(std::move(timeline)),
      record_(std::move(record)),
      found_(static_cast<std::size_t>(record_.groups_size())) {
  for (const proto::ArchivedGroup& group : record_.groups()) {
    if (group.base().log_from() != 0) shared_.try_emplace(group.base().log_from());
    // Other groups count this group's shared objects, even after a base has replaced its log.
    log_to_ = std::max(log_to_, group.log_to());
  }
}

void ObjectCount::add(const DataName& name) {
  if (name.kind == DataName::Kind::log && name.group == DataName::shared) {
    if (const auto next = shared_.upper_bound(name.number); next != shared_.begin())
      ++std::prev(next)->second;
    return;
  }
  if (name.group.value >= found_.size()) return;
  const proto::ArchivedGroup& group = record_.groups(static_cast<int>(name.group.value));
  Found& found = found_[name.group.value];
  if (name.kind == DataName::Kind::state && name.number == group.state().number()) ++found.state;
  if (name.kind == DataName::Kind::base && name.number == group.base().number()) ++found.base;
  if (name.kind == DataName::Kind::log && name.number >= group.base().log_from() &&
      name.number <= group.log_to())
    ++found.log;
}

std::uint64_t ObjectCount::shared_from(Number from) const {
  std::uint64_t count = 0;
  for (auto range = shared_.lower_bound(from); range != shared_.end(); ++range)
    count += range->second;
  return count;
}

// The catalog has no shared objects, so its log does not keep them from being pruned.
Result<void> ObjectCount::check() const {
  const auto missing = [this](DataName::Kind kind, raft::GroupId group, Number number) {
    return fail(
        objects_deleted,
        fmt::format("objects under {} were deleted, so recent moments cannot be restored. Check "
                    "the bucket's lifecycle rules. Then put the objects back, or run 'warrenctl "
                    "stop_archive' and start it again, with the same --keep and --interval",
                    DataName{kind, group, number}.prefix_in(timeline_)));
  };
  for (raft::GroupId id; id.value < found_.size(); id = id.next()) {
    const proto::ArchivedGroup& group = record_.groups(static_cast<int>(id.value));
    const proto::ArchivedBase& base = group.base();
    const Found& found = found_[id.value];
    if (found.state < group.state().objects())
      return missing(DataName::Kind::state, id, group.state().number());
    if (found.base < base.objects()) return missing(DataName::Kind::base, id, base.number());
    if (found.log < base.log_objects() || (id.value != catalog_group_id.value &&
                                           shared_from(base.log_from()) < base.shared_objects()))
      return missing(DataName::Kind::log, id, 0);
  }
  return {};
}

void audit_objects(BucketClient& bucket, const std::string& timeline,
                   const proto::ArchiveRecord& record, const Audited& done) {
  const auto pass = std::make_shared<AuditPass>(ObjectCount(timeline, record), timeline, done);
  for (const char* folder : {"/bases/", "/states/"})
    pass->listings.emplace_back(timeline + folder, "");
  if (const Number from = pass->count.log_from(); from != 0) {
    const DataName before{DataName::Kind::log, DataName::shared, from - 1, 0, UINT32_MAX};
    pass->listings.emplace_back(before.prefix_in(timeline), before.in(timeline));
  }
  continue_audit(bucket, pass);
}

}  // namespace warren::archive
