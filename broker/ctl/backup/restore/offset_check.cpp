#include "broker/ctl/backup/restore/offset_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "broker/ctl/backup/cluster_api.h"
#include "broker/ctl/progress.h"
#include "broker/stream_log/batch_header.h"

namespace warren::ctl::backup {

namespace {

bool has_saved_offset(const Destination& to, const queue::IndexRecord& record) {
  return record.kind == queue::IndexRecord::Kind::in_stream && !to.is_hidden && !to.is_secondary;
}

// Returns a null body unless `to` is a stream.
Checked<Reply> ask_stream(const Options& options, const Destination& to, const std::string& query) {
  const std::string path = path_of("warren/backup/streams", {to.vhost, to.name});
  auto reply = call_node(options, {"GET", path + query, ""});
  if (!reply && reply.error().code == code_not_found) return Reply();
  return reply;
}

struct StreamRow {
  queue::IndexRecord record;
  queue::Content content;
};

// The cleaner and the restore can change a batch's body, but not its offsets or its time. The
// restore adds a message's annotations to its properties.
bool is_saved_row(const StreamRow& found, const StreamRow& saved) {
  if (found.record.number != saved.record.number || found.record.records != saved.record.records)
    return false;
  const queue::Content &one = found.content, &other = saved.content;
  if (one.is_batch() || other.is_batch()) {
    const auto header = stream_log::BatchHeader::decode(one.native);
    const auto saved_header = stream_log::BatchHeader::decode(other.native);
    return header && saved_header && header->timestamp_ms == saved_header->timestamp_ms;
  }
  return one.exchange == other.exchange && one.routing_key == other.routing_key &&
         (saved.record.parts.empty() ? one.body == other.body : one.body.ends_with(other.body)) &&
         (!saved.record.text.empty() || one.properties == other.properties);
}

// Reads streams beside their saved records. It accepts a missing row, which retention or the
// cleaner may have removed.
class RowComparison {
 public:
  explicit RowComparison(const Options& options) : options_(options) {}

  void add(std::size_t target) { next_[target] = 0; }
  bool is_done() const { return next_.empty(); }
  // The first offset that differs, by target.
  const std::map<std::size_t, std::uint64_t>& differences() const { return differences_; }

  Checked<> compare(const SavedRecords& records, const boost::json::value& index) {
    const auto store = records.contents_of(index);
    if (!store) return std::unexpected(store.error());
    return records.read(index, [&](const Destination& to, const queue::IndexRecord& record) {
      const bool is_wanted = has_saved_offset(to, record) && next_.contains(to.target);
      return is_wanted ? compare_row(to, record, **store) : Checked<>();
    });
  }

 private:
  Checked<> compare_row(const Destination& to, const queue::IndexRecord& saved,
                        ContentStore& store) {
    if (std::exchange(page_target_, to.target) != to.target || rows_.empty())
      if (auto done = read_page(to); !done) return done;
    const std::uint64_t end = saved.number + saved.records;
    if (rows_.empty()) next_.erase(to.target);
    if (rows_.empty() || rows_.front().record.number >= end) return {};
    const auto bytes = store.read(saved.id);
    if (!bytes) return std::unexpected(bytes.error());
    const auto content = queue::decode_saved_content(*bytes);
    if (content && is_saved_row(rows_.front(), {saved, *content})) {
      next_[to.target] = end;
      rows_.pop_front();
    } else {
      differences_[to.target] = rows_.front().record.number;
      next_.erase(to.target);
    }
    return {};
  }

  // See protocols/http/backup/stream_rows.cpp.
  Checked<> read_page(const Destination& to) {
    rows_.clear();
    auto reply = ask_stream(options_, to, fmt::format("/rows?from={}", next_[to.target]));
    if (!reply) return std::unexpected(reply.error());
    page_ = std::move(reply->bytes);
    if (page_.empty()) return {};
    ByteReader in(page_);
    for (in.varint(); !in.ok() || !in.at_end();) {
      const auto record = queue::IndexRecord::decode(in);
      const auto content = queue::decode_saved_content(in.string());
      if (!record || !content || !in.ok()) return failure("the node has sent malformed rows");
      rows_.push_back({*record, *content});
    }
    return {};
  }

  const Options& options_;
  std::map<std::size_t, std::uint64_t> next_;  // the offset to read, by undecided target
  std::map<std::size_t, std::uint64_t> differences_;
  std::optional<std::size_t> page_target_;
  std::string page_;
  std::deque<StreamRow> rows_;  // the rest of the page, into which they point
};

}  // namespace

Checked<SavedSpans> read_saved_spans(const RestorePlan& plan, const SavedRecords& records) {
  SavedSpans spans;
  const auto is_stream = [](const auto& one) { return one.second.stream_arguments.is_object(); };
  if (std::ranges::none_of(plan.destinations, is_stream)) return spans;
  const auto add = [&spans](const Destination& to, const queue::IndexRecord& record) {
    if (!has_saved_offset(to, record)) return Checked<>();
    SavedSpan& span = spans.try_emplace(to.target, record.number, record.number).first->second;
    span.has_gaps |= record.number != span.end;
    span.end = record.number + record.records;
    return Checked<>();
  };
  for (const boost::json::array& group : records.groups())
    for (const boost::json::value& index : group)
      if (auto done = records.read(index, add); !done) return std::unexpected(done.error());
  return spans;
}

Checked<bool> has_used_offsets(const Options& options, const Destination& to,
                               const SavedSpans& spans) {
  const auto span = spans.find(to.target);
  if (span == spans.end()) return false;
  const auto bounds = ask_stream(options, to, "/bounds");
  if (!bounds) return std::unexpected(bounds.error());
  return json_util::count_at(bounds->body, "end") > span->second.first;
}

Checked<std::vector<std::string>> compare_offsets(const Options& options, const RestorePlan& plan,
                                                  const SavedRecords& records,
                                                  const SavedSpans& spans) {
  RowComparison comparison(options);
  for (const auto& [target, span] : spans) {
    const Destination& to = plan.destinations.at(plan.targets[target]);
    if (to.has_messages) continue;
    const auto bounds = ask_stream(options, to, "/bounds");
    if (!bounds) return std::unexpected(bounds.error());
    // Usually the bounds leave no room for another record, and the stream need not be read.
    if (span.has_gaps || json_util::count_at(bounds->body, "first") < span.first ||
        json_util::count_at(bounds->body, "end") != span.end)
      comparison.add(target);
  }
  for (const boost::json::array& group : records.groups())
    for (const boost::json::value& index : group)
      if (auto done = comparison.is_done() ? Checked<>() : comparison.compare(records, index);
          !done)
        return std::unexpected(done.error());
  std::vector<std::string> texts;
  for (const auto& [target, offset] : comparison.differences()) {
    const Destination& to = plan.destinations.at(plan.targets[target]);
    texts.push_back(fmt::format(
        "stream '{}' in virtual host '{}' differs from the backup at offset {}, because it has got "
        "other messages before the restored ones. Consumers that resume at their stored offsets "
        "would repeat or skip messages: stop its publishers, copy the new messages that you need, "
        "delete the stream or its topic, and restore it again",
        to.name, to.vhost, offset));
  }
  return texts;
}

}  // namespace warren::ctl::backup
