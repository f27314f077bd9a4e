// FakeLog: a service::Log over streams in memory, for tests of front ends in one process.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/runtime/scheduler.h"
#include "broker/service/log/log.h"
#include "broker/stream_log/batch_header.h"

namespace warren::test {

// Use it on its reactor. A stream that it has not heard of is empty.
class FakeLog final : public service::Log {
 public:
  explicit FakeLog(runtime::Scheduler& reactor) : reactor_(reactor) {}

  // Each returns the offset of the new row. With `records` below the header's count, the batch
  // began with duplicates.
  Ordinal append_batch(QueueId stream, const stream_log::BatchHeader& header,
                       const std::string& body,
                       std::optional<std::uint32_t> records = std::nullopt) {
    const std::string native = header.encode();
    queue::Content content;
    content.body = body;
    content.native = native;
    return append(stream, content, header.timestamp_ms, records.value_or(header.records));
  }
  // The body begins with `parts`, which read_part() returns.
  Ordinal append(QueueId stream, const queue::Content& content, std::uint64_t timestamp_ms = 0,
                 std::uint32_t records = 1, const std::vector<std::string>& parts = {}) {
    Stream& to = streams_[stream];
    service::LogItem item;
    item.content = queue::own_copy(content);
    std::size_t size = content.body.size();
    for (const std::string& part : parts) {
      item.parts.push_back({{++last_entry_, Slot()}, static_cast<std::uint32_t>(part.size())});
      parts_[item.parts.back().at] = part;
      size += part.size();
    }
    item.row = {to.end,
                records,
                {++last_entry_, Slot()},
                static_cast<std::uint32_t>(size),
                static_cast<std::uint32_t>(content.size() - content.body.size()),
                timestamp_ms};
    to.items.push_back(item);
    to.end = item.row.end();
    serve_later();
    return item.row.offset;
  }
  // Marks some offsets of the last row as having no record, as the cleaner does.
  void set_removed(QueueId stream, std::uint32_t offsets) {
    streams_[stream].items.back().row.removed = offsets;
  }
  // Leaves a gap before the next row.
  void skip_to(QueueId stream, Ordinal offset) { streams_[stream].end = offset; }
  // Removes the rows that end at or below `offset`, as retention does. With `is_exact`, the stream
  // then starts there, even within a row.
  void drop_below(QueueId stream, Ordinal offset, bool is_exact = false) {
    if (is_exact) streams_[stream].start = offset;
    std::erase_if(streams_[stream].items, [&](const service::LogItem& item) {
      if (item.row.end() > offset) return false;
      for (const queue::BodyPart& part : item.parts)
        parts_.erase(part.at);
      return true;
    });
  }
  // Keeps the rows below that offset, as a stream does for a moment after a queue::StreamTrim.
  void start_at(QueueId stream, Ordinal offset) { streams_[stream].start = offset; }
  void pause(QueueId stream, bool is_paused) {
    streams_[stream].is_paused = is_paused;
    serve_later();
  }
  // All calls fail with that error, including reads that wait. Nullopt ends this.
  void fail_with(QueueId stream, std::optional<Error> error) {
    streams_[stream].error = std::move(error);
    serve_later();
  }
  void remove(QueueId stream) { fail_with(stream, Error{ReplyCode::not_found, "no stream"}); }
  std::size_t pending_reads() const { return reads_.size(); }

  service::LogReadId read(const service::LogRead& request, Done<service::LogPage> done) override {
    requests.push_back(request);
    reads_.emplace(++last_read_, Read{request, std::move(done)});
    serve_later();
    return last_read_;
  }
  // It neither waits nor measures backlogs.
  service::LogReadId survey(service::LogSurvey request, Done<service::LogExtents> done) override {
    service::LogExtents extents;
    for (const queue_group::SurveyedStream& asked : request.streams) {
      const Stream& of = streams_[asked.stream];
      const auto backlog =
          asked.from < of.end ? service::Backlog::unmeasured : service::Backlog::none;
      extents.push_back(
          {.first = of.first(), .end = of.end, .backlog = backlog, .is_paused = of.is_paused});
    }
    surveys_.insert(++last_read_);
    reactor_.post([this, alive = std::weak_ptr(alive_), id = last_read_, extents, done] {
      if (!alive.expired() && surveys_.erase(id) != 0) done(extents);
    });
    return last_read_;
  }
  void cancel(service::LogReadId id) override {
    reads_.erase(id);
    surveys_.erase(id);
  }
  void read_part(GroupId, MessageId part, Done<std::optional<queue::Content>> done) override {
    std::optional<queue::Content> found;
    if (const auto at = parts_.find(part); at != parts_.end()) {
      queue::Content content;
      content.body = at->second;
      found = queue::own_copy(content);
    }
    reactor_.post([found, done = std::move(done)] { done(found); });
  }
  void bounds(QueueId stream, Done<service::LogBounds> done) override {
    const Stream& of = streams_[stream];
    const Ordinal last_row = of.items.empty() ? of.end : of.items.back().row.offset;
    answer(of, service::LogBounds{of.first(), last_row, of.end}, std::move(done));
  }
  void find_time(QueueId stream, std::uint64_t timestamp_ms, Done<Ordinal> done) override {
    const Stream& of = streams_[stream];
    const auto at = std::ranges::find_if(of.items, [&](const service::LogItem& item) {
      return item.row.timestamp_ms >= timestamp_ms;
    });
    answer(of, at == of.items.end() ? of.end : at->row.offset, std::move(done));
  }
  void replicas(QueueId stream, Done<service::LogReplicas> done) override {
    answer(streams_[stream], placement, std::move(done));
  }
  void check_current(NodeId node, GroupId, QueueId, std::function<void(bool)> done) override {
    reactor_.post([is_current = node == placement.leader, done] { done(is_current); });
  }

  service::LogReplicas placement{NodeId(1), Term(1), {NodeId(1)}};
  std::vector<service::LogRead> requests;  // all that were made
  std::vector<NodeId> responsive_nodes() const override { return {}; }

 private:
  struct Stream {
    std::vector<service::LogItem> items;
    Ordinal start, end;
    bool is_paused = false;
    std::optional<Error> error;

    Ordinal first() const {
      return items.empty() ? end : std::max(start, items.front().row.offset);
    }
  };
  struct Read {
    service::LogRead request;
    Done<service::LogPage> done;
  };

  template <typename Value>
  void answer(const Stream& of, Value value, Done<Value> done) {
    Result<Value> result = std::move(value);
    if (of.error) result = std::unexpected(*of.error);
    reactor_.post([result, done = std::move(done)] { done(result); });
  }
  static service::LogPage page_of(const Stream& of, const service::LogRead& request) {
    service::LogPage page{{}, request.from, of.first(), of.end, GroupId(1)};
    if (of.is_paused && request.obeys_pause) return page;
    std::uint64_t bytes = 0, records = 0;
    for (const service::LogItem& item : of.items) {
      if (item.row.end() <= request.from) continue;
      if (page.items.empty() && item.row.timestamp_ms < request.from_time_ms.value_or(0)) continue;
      bytes += item.row.size + item.row.properties;
      records += item.row.records;
      if (!page.items.empty() && (bytes > request.max_bytes || records > request.max_records))
        break;
      page.items.push_back(item);
      page.next = item.row.end();
    }
    return page;
  }
  void serve_later() {
    reactor_.post([this, alive = std::weak_ptr(alive_)] {
      if (!alive.expired()) serve();
    });
  }
  // A callback may cancel and add reads.
  void serve() {
    const service::LogReadId last = last_read_;
    for (auto at = reads_.begin(); at != reads_.end() && at->first <= last;) {
      const service::LogReadId id = at->first;
      const Stream& of = streams_[at->second.request.stream];
      Result<service::LogPage> page = page_of(of, at->second.request);
      if (of.error) page = std::unexpected(*of.error);
      if (!page || !page->items.empty() || !at->second.request.waits)
        reads_.extract(at).mapped().done(std::move(page));
      at = reads_.upper_bound(id);
    }
  }

  runtime::Scheduler& reactor_;
  std::map<QueueId, Stream> streams_;
  std::map<MessageId, std::string> parts_;
  std::map<service::LogReadId, Read> reads_;
  std::set<service::LogReadId> surveys_;
  service::LogReadId last_read_;
  EntryIndex last_entry_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace warren::test
