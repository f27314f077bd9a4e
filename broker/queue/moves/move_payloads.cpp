#include "broker/queue/moves/move_payloads.h"

#include <algorithm>

#include "broker/base/check.h"

namespace warren::queue {

namespace {

void add_live_runs(const MessageList& messages, Ordinal first, std::uint64_t span,
                   std::vector<LiveRuns::Run>& runs) {
  const std::uint64_t count = messages.count(first, span);
  if (count == 0) return;
  if (count < span) {
    add_live_runs(messages, first, span / 2, runs);
    add_live_runs(messages, first.next(span / 2), span - span / 2, runs);
  } else if (!runs.empty() && runs.back().first.next(runs.back().count) == first) {
    runs.back().count += count;
  } else {
    runs.push_back({first, count});
  }
}

}  // namespace

Stamp shift_stamp(Stamp source, std::int64_t shift_ms) {
  if (!source) return source;
  const auto distance = static_cast<std::uint64_t>(shift_ms);
  if (shift_ms >= 0) return source.next(std::min(distance, UINT64_MAX - source.value));
  return Stamp(source.value - std::min(-distance, source.value - 1));
}

std::string CopyStart::encode() const {
  ByteWriter out;
  out.varint(move.value);
  out.zigzag(shift_ms);
  out.boolean(restarts);
  return out.take();
}

std::optional<CopyStart> CopyStart::decode(std::string_view bytes) {
  ByteReader in(bytes);
  const CopyStart start{CatalogIndex(in.varint()), in.zigzag(), in.boolean()};
  return in.ok() && in.at_end() ? std::optional(start) : std::nullopt;
}

std::string CopiedPage::encode() const {
  MessageList list;
  for (std::size_t i = 0; i < messages.size(); ++i) {
    CHECK(list.append(messages[i]), "ordinal {} is twice in a page", messages[i].ordinal);
    if (keys[i]) list.set_key(messages[i].ordinal, keys[i]);
  }
  ByteWriter out;
  out.varint(from.value);
  out.varint(upload.value);
  out.varint(upload_bytes);
  list.encode(out);
  return out.take();
}

std::optional<CopiedPage> CopiedPage::decode(std::string_view bytes) {
  ByteReader in(bytes);
  CopiedPage page;
  page.from = Ordinal(in.varint());
  page.upload = UploadId(in.varint());
  page.upload_bytes = in.varint();
  MessageList list;
  if (!list.decode(in) || !in.at_end() || list.empty()) return std::nullopt;
  list.read(Ordinal(), list.size(), page.messages);
  for (const Message& message : page.messages)
    page.keys.push_back(list.key_of(message.ordinal));
  if (page.from > page.messages.front().ordinal ||
      level_of(page.from) != level_of(page.messages.back().ordinal))
    return std::nullopt;
  return page;
}

LiveRuns LiveRuns::of(const MessageLevels& messages) {
  LiveRuns live;
  messages.for_each_level([&live](LevelNumber, const Level& level) {
    if (const auto oldest = level.messages.first())
      add_live_runs(level.messages, oldest->ordinal, level.next.value - oldest->ordinal.value,
                    live.runs);
    live.runs.push_back({level.next, 0});
  });
  return live;
}

std::string LiveRuns::encode() const {
  ByteWriter out;
  Ordinal end;
  for (const Run& run : runs) {
    out.varint(run.first.value - end.value);
    out.varint(run.count);
    end = run.first.next(run.count);
  }
  return out.take();
}

std::optional<LiveRuns> LiveRuns::decode(std::string_view bytes) {
  LiveRuns live;
  Ordinal end;
  for (ByteReader in(bytes); !in.at_end();) {
    const Run run{end.next(in.varint()), in.varint()};
    if (!in.ok() || run.first < end || run.first.next(run.count) < run.first) return std::nullopt;
    live.runs.push_back(run);
    end = run.first.next(run.count);
  }
  return live;
}

}  // namespace warren::queue
