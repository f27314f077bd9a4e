#include "broker/ctl/backup/backup_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "broker/base/utf8.h"
#include "broker/ctl/format.h"
#include "broker/json/legacy_names.h"
#include "broker/queue/settings.h"

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;

constexpr std::int64_t deleted_queue_expires_ms = 60'000;

std::string describe_saved(std::string_view section, const json::value& row) {
  const std::string name = json_util::text_at(row, "name");
  if (section == "vhosts") return fmt::format("the retained store of virtual host '{}'", name);
  return fmt::format("{} '{}' in virtual host '{}'",
                     section == "queues" ? "queue" : "the history of exchange", name,
                     json_util::text_at(row, "vhost"));
}

// The name of a local group continues with its node's incarnation.
std::uint64_t group_number(const std::string& name) {
  return std::strtoull(name.c_str(), nullptr, 10);
}

// Streams are listed after the pause. A message that has reached one since then may be a dead
// letter or a shovelled copy, whose original is in the index of the queues.
class LateArrivals {
 public:
  explicit LateArrivals(EntryIndex paused_at) : paused_at_(paused_at) {}

  // Call it for each record of a stream, in order. A stream that has dropped all its earlier
  // messages keeps the late ones, because it would otherwise be restored empty and at offset 0.
  bool excludes(const queue::IndexRecord& record) {
    if (!record.is_message()) return false;
    const bool is_late = record.id.entry > paused_at_;
    if (record.kind != queue::IndexRecord::Kind::in_stream) return is_late;
    if (std::exchange(stream_, record.queue) != record.queue)
      keeps_all_ = is_late && record.number > 0;
    return is_late && !keeps_all_;
  }

 private:
  const EntryIndex paused_at_;
  QueueId stream_;
  bool keeps_all_ = false;
};

}  // namespace

Checked<> BackupWriter::write_definitions(const Reply& definitions) {
  if (!definitions.body.is_object()) return failure("the cluster's definitions cannot be parsed");
  defined_.clear();
  for (const json::value& row : items_at(definitions.body, "vhosts"))
    vhosts_.insert(json_util::text_at(row, "name"));
  for (const std::string_view section : {"queues", "exchanges", "vhosts"})
    for (const json::value& row : items_at(definitions.body, section))
      if (const auto id = json_util::count_at(row, "queue_id"))
        defined_[*id] = {describe_saved(section, row),
                         json_util::count_at(row, "group").value_or(0),
                         json_util::text_at(row, "type") == "stream", section == "exchanges",
                         section == "vhosts"};
  auto file = folder_.write("definitions.json", definitions.bytes);
  if (!file) return std::unexpected(file.error());
  definitions_ = *std::move(file);
  return {};
}

// Dead letters outlive their queue. A restore declares it again for a short time, to send them.
void BackupWriter::define_deleted_queue(const queue::IndexRecord& record, std::uint64_t group) {
  ByteReader in(record.text);
  const auto route = queue::DeadLettering::decode(in);
  if (!route || route->queue.empty() || defined_.contains(record.queue.value)) return;
  json::object arguments{{"x-queue-type", "classic"},
                         {"x-expires", deleted_queue_expires_ms},
                         {"x-dead-letter-exchange", as_utf8(route->exchange)}};
  if (route->key) arguments["x-dead-letter-routing-key"] = as_utf8(*route->key);
  std::string vhost = json_util::exported_text(route->vhost);
  if (!vhosts_.contains(vhost)) vhost = as_utf8(route->vhost);  // as releases up to 0.4 export it
  deleted_queues_.push_back(json::object{{"vhost", vhost},
                                         {"name", as_utf8(route->queue)},
                                         {"arguments", std::move(arguments)},
                                         {"queue_id", record.queue.value},
                                         {"group", group}});
  defined_[record.queue.value] = {"the deleted " + describe_saved("queues", deleted_queues_.back()),
                                  group};
}

Checked<BackupWriter::Presence> BackupWriter::presence_of(const queue::IndexRecord& record,
                                                          GroupCopier& group,
                                                          std::set<std::uint32_t>& files) {
  if (!record.is_message()) return Presence::stored;
  for (std::size_t i = 0; i <= record.parts.size(); ++i) {
    const MessageId id = i < record.parts.size() ? record.parts[i].at : record.id;
    const auto location = group.store().find(id);
    if (!location) return std::unexpected(location.error());
    if (!*location) return group.is_unreadable(id.entry) ? Presence::unreadable : Presence::deleted;
    files.insert((*location)->file);
  }
  return Presence::stored;
}

Checked<> BackupWriter::write_index(GroupCopier& group, std::string_view kind,
                                    EntryIndex paused_at) {
  const std::uint64_t number = group_number(group.reader().name());
  auto writer = folder_.begin_file();
  if (!writer) return std::unexpected(writer.error());
  std::set<std::uint32_t> files;
  std::map<std::uint64_t, std::uint64_t> unreadable, replaced;  // messages by queue id
  LateArrivals late(paused_at);
  const Checked<> done =
      group.listing().for_each_record([&](queue::IndexRecord record) -> Checked<> {
        group.cut().apply(record);
        if (!group.early_offsets().apply(record)) return {};
        const bool is_route = record.kind == queue::IndexRecord::Kind::dead_letter_route;
        if (is_route) define_deleted_queue(record, number);
        if (is_route || !defined_.contains(record.queue.value)) return {};
        const Defined& defined = defined_.at(record.queue.value);
        if (defined.is_stream && late.excludes(record)) return {};
        const auto presence = presence_of(record, group, files);
        if (!presence) return std::unexpected(presence.error());
        if (*presence == Presence::unreadable && record.row_kind == stream_log::RowKind::records)
          unreadable[record.queue.value] += record.messages();
        // The only streams in an index of queues are compacted ones.
        const bool has_keys = defined.is_retained_store || (defined.is_stream && kind == "queues");
        if (*presence == Presence::deleted && has_keys) ++replaced[record.queue.value];
        if (*presence != Presence::stored) return {};
        messages_ += record.messages();
        if (record.records > 1) format_ = std::max(format_, Folder::batch_format);
        if (record.row_kind != stream_log::RowKind::records) format_ = Folder::transaction_format;
        ByteWriter out;
        record.encode(out);
        return writer->append(out.str());
      });
  group.store().release();
  for (const auto& [id, count] : unreadable)
    omissions_.push_back(
        {id, fmt::format("{} message{} of {}, damaged on all available replicas", count,
                         count == 1 ? "" : "s", defined_.at(id).description)});
  for (const auto& [id, count] : replaced)
    omissions_.push_back(
        {id, fmt::format("{} message{} of {}, replaced or deleted while the backup was running",
                         count, count == 1 ? "" : "s", defined_.at(id).description)});
  if (!done || writer->size() == 0) return done;
  auto file = Folder::end_file(*writer, fmt::format("{}-{}.index", group.reader().name(), kind));
  if (!file) return std::unexpected(file.error());
  (*file)["group"] = number;
  (*file)["state_entry"] = group.state_entry().value;
  json::array& data = (*file)["data"].emplace_array();
  for (const std::uint32_t used : files)
    data.emplace_back(group.store().file_name(used));
  indexes_.push_back(*std::move(file));
  return {};
}

void BackupWriter::omit_group(const std::string& name, const std::string& reason, bool has_queues) {
  omissions_.push_back({0, fmt::format("the {} of group {}, which is unavailable ({})",
                                       has_queues ? "streams" : "state", name, reason)});
  for (const auto& [id, defined] : defined_)
    if (defined.group == group_number(name) &&
        (defined.is_stream || defined.is_history || !has_queues))
      omissions_.push_back(
          {id, fmt::format("the messages of {}, in group {}", defined.description, name)});
}

Checked<std::string> BackupWriter::commit(json::object manifest) {
  manifest["format"] = format_;
  manifest["definitions"] = definitions_;
  manifest["messages"] = messages_;
  manifest["indexes"] = indexes_;
  manifest["deleted_queues"] = deleted_queues_;
  add_omissions(manifest, omissions_);
  return folder_.commit(std::move(manifest));
}

}  // namespace warren::ctl::backup
