#include "broker/ctl/backup/restore/batch_check.h"

#include <fmt/format.h>

namespace warren::ctl::backup {

namespace {

std::unexpected<Failure> refused_batches(const Destination& to, bool cluster_has_batches) {
  const char* reason =
      cluster_has_batches
          ? "only a stream without x-compaction-key can store. Restore under another name"
          : "this cluster cannot store. Upgrade all its nodes, and run 'warrenctl "
            "enable_feature_flag all'";
  return failure(
      fmt::format("the backup has batches of records for queue '{}' in virtual host "
                  "'{}', which {}",
                  to.name, to.vhost, reason));
}

Checked<> refuse_transaction_row(const Destination& to, const queue::IndexRecord& record) {
  if (record.row_kind == log::RowKind::records) return {};
  return failure(fmt::format(
      "the backup has Kafka's transactions for queue '{}' in virtual host '{}', which this cluster "
      "cannot store. Upgrade all its nodes, and run 'warrenctl enable_feature_flag all'",
      to.name, to.vhost));
}

}  // namespace

bool takes_batches(const boost::json::value& queue) {
  return json_util::text_at(queue, "type") == "stream" &&
         json_util::member(at(queue, "arguments"), "x-compaction-key").is_null();
}

Checked<> check_batches(const Options& options, const SavedRecords& records,
                        const std::set<std::size_t>& other_queues) {
  const auto cluster = describe_cluster(options);
  if (!cluster) return std::unexpected(cluster.error());
  if (at(*cluster, "has_transactions") != true)
    for (const boost::json::array& group : records.groups())
      for (const boost::json::value& index : group)
        if (auto done = records.read(index, refuse_transaction_row); !done) return done;
  const bool has_batches = at(*cluster, "has_batches") == true;
  if (has_batches && other_queues.empty()) return {};
  for (const boost::json::array& group : records.groups())
    for (const boost::json::value& index : group) {
      const auto contents = records.contents_of(index);
      if (!contents) return std::unexpected(contents.error());
      const auto check = [&](const Destination& to, const queue::IndexRecord& record) -> Checked<> {
        if (record.kind != queue::IndexRecord::Kind::in_stream ||
            (has_batches && !other_queues.contains(to.target)))
          return {};
        const auto saved = (*contents)->read(record.id);
        if (!saved) return std::unexpected(saved.error());
        const auto content = queue::decode_saved_content(*saved);
        if (content && content->is_batch()) return refused_batches(to, has_batches);
        return {};
      };
      if (auto done = records.read(index, check); !done) return done;
    }
  return {};
}

}  // namespace warren::ctl::backup
