#include "broker/migration/streams/stream_copy.h"

#include <algorithm>

namespace warren::migration {

StreamCopy::StreamCopy(StreamJob job, Ends ends)
    : job_(std::move(job)),
      ends_(std::move(ends)),
      source_(ends_.make_source ? ends_.make_source(job_.stream) : nullptr),
      sink_(ends_.make_sink(job_)) {
  job_.on_copied = [this, report = std::move(job_.on_copied)](std::uint64_t records) {
    copied_ += records;
    report(records);
  };
}

void StreamCopy::read_tracking() {
  tracking_ = ends_.read_tracking(job_.stream);
}

Outcome<> StreamCopy::begin() {
  read_tracking();
  return sink_->open(tracking_ ? tracking_->writers : NamedNumbers());
}

// Warren refuses a row if somebody else has written before it, so the first attempt may fail.
StreamCopy::Pass StreamCopy::run_pass(const std::function<bool(std::uint64_t)>& keep_going,
                                      std::optional<std::uint64_t> listed) {
  Pass pass;
  const std::uint64_t before = copied_;
  Outcome<> done = try_pass(keep_going, listed, pass);
  if (!done && keep_going(0)) done = try_pass(keep_going, listed, pass);
  if (!done) pass.discrepancy = {done.error()};
  pass.copied = copied_ - before;
  return pass;
}

// For a Warren, the tracking is read before the end is measured, so no offset is ahead of the copy.
// For a RabbitMQ it is read afterwards, so that each new sequence finds a record to carry it.
Outcome<> StreamCopy::try_pass(const std::function<bool(std::uint64_t)>& keep_going,
                               std::optional<std::uint64_t> listed, Pass& pass) {
  if (ends_.warren != nullptr) read_tracking();
  const auto measured = source_->measure();
  if (!measured || !*measured) return without_value(measured);
  const StreamSource::Extent extent = **measured;
  pass.open_transaction = extent.open_transaction;
  if (ends_.warren == nullptr) read_tracking();
  if (Outcome<> opened = sink_->open(tracking_ ? tracking_->writers : NamedNumbers()); !opened)
    return opened;
  const std::uint64_t from = job_.position.next;
  pass.found = extent.end - std::clamp(from, std::min(extent.first, extent.end), extent.end);
  Outcome<> added;
  const Outcome<std::uint64_t> source_end = source_->read(from, [&](const Row& row) -> Outcome<> {
    if (!keep_going(extent.end - std::min(extent.end, row.end()))) return fault("it was stopped");
    return added = sink_->add(row);
  });
  if (!source_end && added) (void)sink_->finish(0);
  if (!source_end) return without_value(source_end);
  if (*source_end < from)
    return fault(
        "it ends at offset {}, but was copied up to {}. If it was created again, delete its "
        "parameter at the destination",
        *source_end, from);
  if (Outcome<> ended = end(*source_end); !ended) return ended;
  if (!has_start_ && extent.first > 0 && extent.first <= job_.position.next)
    if (Outcome<> kept = sink_->keep_start(extent.first); !kept) return kept;
  has_start_ = job_.position.next > 0;
  if (job_.position.gap_size > 0 && job_.position.gap_end > extent.first)
    job_.report_omission(
        "an earlier run read it over AMQP, and may have missed compressed batches. To copy it "
        "again, delete it at the destination");
  if (!extent.is_from_leader && listed > *source_end - std::min(*source_end, extent.first))
    return fault("its leader cannot be reached, and lists more records than its replica has");
  return {};
}

void StreamCopy::report_displaced() const {
  const CopyState& copy = job_.position.copy;
  if (copy.displaced_from)
    job_.report_omission(fmt::format(
        "its records from offset {} on have other offsets at the destination, because other "
        "records were published there",
        *copy.displaced_from));
  else if (copy.has_others)
    job_.report_omission("it already had other records at the destination");
}

Outcome<> StreamCopy::end(std::uint64_t source_end) {
  Outcome<> done = sink_->finish(source_end);
  report_displaced();
  if (!done) return done;
  if (!tracking_) return without_value(tracking_);
  done = copy_offsets(tracking_->offsets, false);
  if (done && ends_.warren != nullptr) done = copy_offsets(tracking_->tags, true);
  return done ? sink_->store_sequences() : done;
}

Outcome<> StreamCopy::copy_offsets(const NamedNumbers& source, bool are_tags) {
  CopyState& copy = job_.position.copy;
  CopiedOffsets& copied = are_tags ? copy.tags : copy.offsets;
  const OffsetPlan plan(source, are_tags ? 0 : 1, copied, [&](std::uint64_t next) {
    if (copy.is_mixed && next > copy.map.source_end())
      job_.report_omission(
          "records were published at both brokers at once, so consumers that resume at a stored "
          "offset may get some of them again");
    return sink_->translate(next);
  });
  for (const std::string& name : plan.untranslated())
    job_.report_omission(fmt::format(
        "the offset of consumer '{}' has no counterpart at the destination, and was not copied",
        name));
  if (plan.changed().empty()) return {};
  const Outcome<NamedNumbers> there = are_tags ? read_consumer_tags(*ends_.warren, job_.stream)
                                               : sink_->read_offsets(plan.changed());
  if (!there) return without_value(there);
  const bool is_same_stream = job_.position.is_new || copy.start > 0;
  const OffsetPlan::Decision decision = plan.decide(*there, is_same_stream && !job_.is_cut_over());
  if (!job_.is_cut_over())
    for (const std::string& name : decision.conflicts)
      job_.report_omission(
          fmt::format("consumer '{}' keeps the offset that it has at the destination", name));
  const Outcome<> stored =
      are_tags ? store_tags(decision.writes) : sink_->store_offsets(decision.writes);
  if (!stored) return stored;
  for (const auto& [name, offset] : plan.changed())
    copied[name] = offset;
  return job_.save();
}

// 400 means that the consumer is connected to the destination, and so has its own position.
Outcome<> StreamCopy::store_tags(const NamedNumbers& tags) const {
  const std::string path =
      fmt::format("queues/{}/{}/offsets", escaped(job_.stream.vhost), escaped(job_.stream.name));
  for (const auto& [tag, next] : tags) {
    const Outcome<Api::Response> response = ends_.warren->request(
        "PUT", path, json::object{{"consumer", tag}, {"offset", next}, {"stored", false}});
    if (!response) return without_value(response);
    if (response->status >= 300 && (response->status != 400 || !job_.is_cut_over()))
      return std::unexpected(ends_.warren->error_of(path, *response));
  }
  return {};
}

}  // namespace warren::migration
