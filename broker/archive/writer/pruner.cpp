#include "broker/archive/writer/pruner.h"

#include <algorithm>
#include <utility>

#include "broker/archive/format/objects.h"
#include "broker/archive/writer/claims.h"
#include "broker/archive/writer/starting_point.h"

namespace warren::archive {

namespace {

using Verdict = BucketClient::Verdict;

// The least number of the log objects that the group needs in this record or a later one.
Number log_needed_from(const proto::ArchiveRecord& record, std::uint32_t group) {
  const Number from = std::cmp_less(group, record.groups_size())
                          ? record.groups(static_cast<int>(group)).base().log_from()
                          : 0;
  return from != 0 ? from : record.open_number();
}

bool is_needed(const proto::ArchiveRecord& record, const DataName& name) {
  if (name.group == DataName::shared) {
    for (std::uint32_t group = 1; std::cmp_less_equal(group, record.groups_size()); ++group)
      if (name.number >= log_needed_from(record, group)) return true;
    return false;
  }
  if (name.kind == DataName::Kind::log)
    return name.number >= log_needed_from(record, name.group.value);
  if (std::cmp_greater_equal(name.group.value, record.groups_size())) return true;
  const proto::ArchivedGroup& group = record.groups(static_cast<int>(name.group.value));
  return name.number >=
         (name.kind == DataName::Kind::base ? group.base().number() : group.state().number());
}

BucketClient::Visit all_records_of(const std::string& timeline) {
  return [timeline](const std::string& name) {
    return RecordName::parse(timeline, name) ? Verdict::remove : Verdict::keep;
  };
}

}  // namespace

Pruner::Pruner(runtime::Scheduler& reactor, std::shared_ptr<bucket::Bucket> bucket, Order order)
    : bucket_(reactor, std::move(bucket)), order_(std::move(order)), inbox_(reactor) {
  bucket_.walk(records_prefix(order_.timeline), "", std::bind_front(&Pruner::on_record, this),
               then(&Pruner::confirm));
}

Done<void> Pruner::then(void (Pruner::*step)()) {
  return [this, step, done = order_.done](const Result<void>& result) {
    result ? (this->*step)() : done(result);
  };
}

// A term can have several announcements, and its coordinator has continued from only one of them.
Verdict Pruner::on_record(const std::string& name) {
  const auto record = RecordName::parse(order_.timeline, name);
  if (!record || record->number == announcement_number(record->number)) return Verdict::keep;
  if (firsts_.empty() || firsts_.back().number >> counter_bits != record->number >> counter_bits)
    firsts_.emplace_back();
  firsts_.back() = *record;
  if (record->first_ms == 0 || record->first_ms > order_.before_ms ||
      record->stamp > order_.before_stamp)
    return Verdict::keep;
  oldest_ = record;
  return Verdict::stop;
}

// A later coordinator then begins from a record that this pass has seen, or from a newer one.
void Pruner::confirm() {
  if (!oldest_) return Done<void>(order_.done)({});
  order_.confirm_lead(inbox_.to(then(&Pruner::read_needs)));
}

void Pruner::read_needs() {
  if (needs_.size() == firsts_.size()) return find_older_timelines();
  const std::string name = firsts_[needs_.size()].in(order_.timeline);
  bucket_.get(name, [this, name](const Result<std::string>& bytes) {
    const Done<void> go_on = then(&Pruner::read_needs);
    if (!bytes) return go_on(std::unexpected(bytes.error()));
    auto record = decode_record(name, *bytes);
    if (!record) return go_on(std::unexpected(record.error()));
    needs_.push_back(*std::move(record));
    go_on({});
  });
}

Verdict Pruner::judge(const std::string& text) const {
  const auto name = DataName::parse(order_.timeline, text);
  if (!name) return Verdict::keep;
  if (name->kind == DataName::Kind::log && name->number >= needs_.back().open_number())
    return Verdict::stop;
  const auto needs_it = [&](const auto& record) { return is_needed(record, *name); };
  return std::ranges::any_of(needs_, needs_it) ? Verdict::keep : Verdict::remove;
}

void Pruner::find_older_timelines() {
  order_.on_oldest(oldest_->first_ms);
  const std::string& own = order_.timeline;
  for (const char* folder : {"/log/", "/bases/", "/states/"})
    sweeps_.push_back({own + folder, "", std::bind_front(&Pruner::judge, this)});
  sweeps_.push_back({records_prefix(own), oldest_->in(own), all_records_of(own)});
  const auto on_claim = [this](const std::string& claim) {
    const std::string older = claim.substr(claims_prefix.size());
    if (!Timeline::parse(older) || older >= order_.timeline) return Verdict::keep;
    sweeps_.push_back({claim, "", [claim](const std::string& name) {
                         return name == claim ? Verdict::remove : Verdict::keep;
                       }});
    sweeps_.push_back({older + "/", "", [older](const std::string& name) {
                         return DataName::parse(older, name) ? Verdict::remove : Verdict::keep;
                       }});
    sweeps_.push_back({records_prefix(older), "", all_records_of(older)});
    return Verdict::keep;
  };
  bucket_.walk(std::string(claims_prefix), "", on_claim, then(&Pruner::sweep_next));
}

void Pruner::sweep_next() {
  if (sweeps_.empty()) return Done<void>(order_.done)({});
  Sweep sweep = std::move(sweeps_.back());
  sweeps_.pop_back();
  bucket_.walk(sweep.prefix, std::move(sweep.after), std::move(sweep.visit),
               then(&Pruner::sweep_next));
}

}  // namespace warren::archive
