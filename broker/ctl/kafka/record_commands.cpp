// The commands that write and read the records of a Kafka topic.
#include <fmt/format.h>

#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <expected>
#include <fstream>
#include <iostream>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "broker/auth/password.h"
#include "broker/base/printable.h"
#include "broker/base/utc_time.h"
#include "broker/ctl/command.h"
#include "broker/ctl/kafka/topic_arguments.h"
#include "broker/ctl/kafka/topic_follower.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

constexpr std::chrono::milliseconds record_poll_interval{250};
constexpr std::size_t max_record_input_bytes = 128u << 20;  // more than the HTTP API accepts

// A key or a value as text. Printing it escapes the bytes that are not UTF-8.
std::string record_field_text(const json::value& field) {
  if (field.is_null()) return "(null)";
  std::string text = display_text(field, "payload");
  if (display_text(field, "payload_encoding") == "base64")
    text = auth::base64_decode(text).value_or(text);
  return text;
}

json::value record_cell(const json::value& record, const std::string& column) {
  const json::value& field = at(record, column);
  if (column == "key" || column == "value") return json::value(record_field_text(field));
  if (column == "timestamp" && !field.is_null())
    return json::value(utc_time_text(integer_of(field)));
  if (column != "headers") return field;
  std::string text;
  for (const json::value& header : items_of(field))
    text += fmt::format("{}{}={}", text.empty() ? "" : ", ", display_text(header, "name"),
                        record_field_text(at(header, "value")));
  return json::value(text);
}

// Prints records as they arrive, so JSON is one object on each line, and not a list.
class RecordPrinter {
 public:
  RecordPrinter(const Options& options, std::vector<std::string> columns)
      : options_(options), columns_(std::move(columns)) {}

  // Returns an exit code.
  int print(const json::array& records) {
    if (records.empty()) return exit_ok;
    const std::string text = text_of(records);
    count_ += std::ssize(records);
    std::fwrite(text.data(), 1, text.size(), stdout);
    if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return exit_ok;
    return report(options_, exit_software, "standard output cannot be written");
  }
  std::int64_t count() const { return count_; }

 private:
  std::string text_of(const json::array& records) const {
    if (options_.formatter == Formatter::json) {
      std::string lines;
      for (const json::value& record : records)
        lines += json_text(record) + "\n";
      return lines;
    }
    Table table{columns_, {}};
    for (const json::value& record : records) {
      std::vector<json::value>& cells = table.rows.emplace_back();
      for (const std::string& column : columns_)
        cells.push_back(record_cell(record, column));
    }
    return format_table(table, options_.formatter, options_.headers && count_ == 0);
  }

  const Options& options_;
  const std::vector<std::string> columns_;
  std::int64_t count_ = 0;
};

json::object record_field_of_bytes(std::string_view bytes) {
  return {{"payload", auth::base64_encode(bytes)}, {"payload_encoding", "base64"}};
}

bool lacks_record_headers(const json::value& record) {
  return integer_at(record, "header_count") > std::ssize(items_at(record, "headers"));
}

// Returns the members that the options give to every record.
std::expected<json::object, int> shared_record_members(const Options& options) {
  json::object members;
  if (const auto key = options.value("--key")) members["key"] = record_field_of_bytes(*key);
  if (options.value("--partition")) members["partition"] = options.number("--partition", 0);
  json::array headers;
  for (const auto& [option, header] : options.repeated) {
    const std::size_t equals = header.find('=');
    if (equals == 0 || equals == std::string::npos)
      return std::unexpected(
          report_usage(fmt::format("{} takes NAME=VALUE, not '{}'", option, printable(header))));
    headers.push_back(json::object{{"name", header.substr(0, equals)},
                                   {"value", record_field_of_bytes(header.substr(equals + 1))}});
  }
  if (!headers.empty()) members["headers"] = std::move(headers);
  return members;
}

// Returns the input up to the next `end`, or all of it, and nothing once it has ended.
std::expected<std::optional<std::string>, std::string> next_record_input(std::istream& input,
                                                                         std::optional<char> end) {
  std::string bytes;
  for (char byte = 0; input.get(byte);) {
    if (byte == end) return bytes;
    if (bytes.size() == max_record_input_bytes) return std::unexpected("it is too large");
    bytes += byte;
  }
  if (!input.eof()) return std::unexpected("it cannot be read");
  return bytes.empty() ? std::nullopt : std::optional(std::move(bytes));
}

// Writes records one by one, and prints where each is stored. Its functions return an exit code.
class RecordProducer {
 public:
  RecordProducer(const Options& options, json::object shared)
      : options_(options), shared_(std::move(shared)), printer_(options, {"partition", "offset"}) {}

  int send(json::object record) {
    for (const auto& [name, value] : shared_)
      record[name] = value;
    const Call call{"POST", kafka_topic_path(options_, "/records"), json::serialize(record)};
    const Answer stored = request(options_, call, no_kafka_topic(options_));
    if (!stored) return stored.error();
    json::array row;
    row.push_back(*stored);
    return printer_.print(row);
  }

  int send_bytes(std::string_view value) {
    return send(json::object{{"value", record_field_of_bytes(value)}});
  }

  int send_text(const std::string& text) {
    if (!options_.has("--json")) return send_bytes(text);
    json::value record = json_util::parsed(text);
    if (!record.is_object()) return refuse("it is not a JSON object");
    if (lacks_record_headers(record)) return refuse("some of its headers are missing");
    record.get_object().erase("offset");
    record.get_object().erase("header_count");
    return send(std::move(record.get_object()));
  }

  int send_lines() {
    for (;;) {
      const auto line = next_record_input(std::cin, '\n');
      if (!line) return refuse(line.error());
      if (!*line) return exit_ok;
      if (const int code = send_text(**line)) return code;
    }
  }

  int send_file(const std::string& path) {
    std::ifstream file;
    if (path != "-") file.open(path, std::ios::binary);
    const auto bytes = next_record_input(path == "-" ? std::cin : file, std::nullopt);
    if (!bytes) return report(options_, exit_data, fmt::format("{}: {}", path, bytes.error()));
    return send_bytes(bytes->value_or(""));
  }

 private:
  int refuse(std::string_view why) const {
    return report(options_, exit_data,
                  fmt::format("record {} was not written: {}", printer_.count() + 1, why));
  }

  const Options& options_;
  const json::object shared_;
  RecordPrinter printer_;
};

int produce_kafka_records(const Options& options) {
  const auto values = std::span(options.arguments).subspan(1);
  const auto file = options.value("--value-file");
  const bool is_tombstone = options.has("--tombstone");
  const bool has_texts = !values.empty() || options.has("--json");
  if ((file && is_tombstone) || ((file || is_tombstone) && has_texts))
    return report_usage("--value-file and --tombstone exclude each other, VALUE and --json");
  if (is_tombstone && !options.value("--key")) return report_usage("--tombstone needs --key");
  auto shared = shared_record_members(options);
  if (!shared) return shared.error();
  const bool reads_lines = !file && !is_tombstone && values.empty();
  say(options, fmt::format(R"(Writing {} to Kafka topic "{}" in vhost "{}" ...)",
                           reads_lines ? "each line of standard input" : "records",
                           options.argument(0), options.vhost));
  RecordProducer producer(options, *std::move(shared));
  if (reads_lines) return producer.send_lines();
  if (file) return producer.send_file(*file);
  if (is_tombstone) return producer.send(json::object{{"value", nullptr}});
  for (const std::string& value : values)
    if (const int code = producer.send_text(value)) return code;
  return exit_ok;
}

json::object record_search_of(const Options& options) {
  json::object query;
  if (options.value("--partition")) query["partition"] = options.number("--partition", 0);
  if (const auto key = options.value("--key")) query["key"] = *key;
  if (const auto text = options.value("--text")) query["text"] = *text;
  if (const auto header = options.value("--header")) {
    const std::size_t equals = header->find('=');
    query["header"] = header->substr(0, equals);
    if (equals != std::string::npos) query["header_value"] = header->substr(equals + 1);
  }
  return query;
}

void warn_of_truncation(const json::value& record) {
  bool is_truncated = lacks_record_headers(record) || flag_at(at(record, "key"), "truncated") ||
                      flag_at(at(record, "value"), "truncated");
  for (const json::value& header : items_at(record, "headers"))
    is_truncated = is_truncated || flag_at(at(header, "value"), "truncated");
  if (is_truncated)
    fmt::print(stderr, "Warning: only a part of offset {} of partition {} is shown\n",
               integer_at(record, "offset"), integer_at(record, "partition"));
}

std::expected<json::object, int> first_record_position(const std::string& from) {
  if (from == "earliest") return json::object();
  if (from == "latest") return json::object{{"offset", INT64_MAX}};
  return kafka_position_of(from);
}

int read_kafka_records(const Options& options) {
  const bool follows = options.has("--follow");
  const std::int64_t limit = options.number("--limit", INT64_MAX);
  if (limit < 1) return report_usage("--limit must be at least 1");
  const std::string from = options.value("--from").value_or(follows ? "latest" : "earliest");
  auto position = first_record_position(from);
  if (!position) return position.error();
  const bool waits_forever = follows && !options.timeout_given;
  TopicFollower follower(options, record_search_of(options),
                         waits_forever ? std::nullopt : std::optional(options.timeout));
  if (const int code = follower.start(*std::move(position))) return code;
  say(options,
      fmt::format(R"({} Kafka topic "{}" in vhost "{}" from {} ...)",
                  follows ? "Following" : "Reading", options.argument(0), options.vhost, from));
  RecordPrinter printer(options, {"partition", "offset", "timestamp", "key", "headers", "value"});
  while (printer.count() < limit) {
    const auto records = follower.read(limit - printer.count());
    if (!records) return records.error();
    if (const int code = printer.print(*records)) return code;
    for (const json::value& record : *records)
      warn_of_truncation(record);
    if (!follower.has_caught_up()) continue;
    if (!follows) break;
    if (records->empty()) std::this_thread::sleep_for(record_poll_interval);
  }
  return exit_ok;
}

constexpr auto kafka_record_table = std::to_array<Command>({
    {"produce_kafka_records",
     Help("Writes records to a topic", "-p shop orders --key 17 --header source=cli paid",
          "Each VALUE is one record. Without any, each line of standard input is one. The "
          "partition and the offset of a record are printed once a quorum has it. The first error "
          "ends the command. Without --partition, the key selects the partition as in Java's "
          "producer."),
     "[-p VHOST] [--key KEY] [--header NAME=VALUE]... [--partition N] [--value-file FILE] "
     "[--tombstone] [--json] TOPIC [VALUE...]",
     1, any_number, produce_kafka_records},
    {"read_kafka_records",
     Help("Prints, searches or follows the records of a topic", "-p shop orders --from 1h --follow",
          "It shows committed records, keeps the order of each partition, and changes no group's "
          "offsets. After an outage it continues where it was. It waits for --timeout, or with "
          "--follow by default until it is interrupted. With --formatter json, each record is one "
          "line, and binary data is in base64."),
     "[-p VHOST] [-f|--follow] [--from START] [--limit N] [--partition N] [--key KEY] "
     "[--header HEADER] [--text TEXT] TOPIC",
     1, 1, read_kafka_records},
});

}  // namespace

std::span<const Command> kafka_record_commands() {
  return kafka_record_table;
}

}  // namespace warren::ctl
