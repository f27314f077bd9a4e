#include "broker/amqp10_codec/deaths.h"

#include <vector>

#include "broker/amqp10_codec/field_conversion.h"

namespace warren::amqp10 {

namespace {

bool is_death(Value entry) {
  return entry.find("queue").as_text() && entry.find("reason").as_text();
}

std::string as_annotation_entry(Value death) {
  std::vector<std::string_view> keys;
  Items items = death.find("routing-keys").items();
  for (Value key; items.next(key);)
    if (key.as_text()) keys.push_back(key.content());
  const std::int64_t unix_ms = death.find("time").as_timestamp().value_or(0);

  std::string entry;
  Writer writer(entry);
  const auto map = writer.begin_map();
  if (const auto ttl = to_ttl(death.find("original-expiration").as_text().value_or("")))
    writer.symbol("ttl").u32(*ttl);
  writer.symbol("queue").string(death.find("queue").content());
  writer.symbol("reason").symbol(death.find("reason").content());
  writer.symbol("count").u64(death.find("count").as_unsigned().value_or(1));
  writer.symbol("first-time").timestamp(unix_ms);
  writer.symbol("last-time").timestamp(unix_ms);
  writer.symbol("exchange").string(death.find("exchange").as_text().value_or(""));
  writer.symbol("routing-keys").string_array(keys);
  writer.end(map);
  return entry;
}

void write_header_entry(Writer& writer, Value death) {
  const auto map = writer.begin_map();
  for (const std::string_view key : {"count", "reason", "queue"})
    writer.symbol(key).value(death.find(key));
  writer.symbol("time").value(death.find("first-time"));
  for (const std::string_view key : {"exchange", "routing-keys"})
    writer.symbol(key).value(death.find(key));
  if (const auto ttl = death.find("ttl").as_unsigned())
    writer.symbol("original-expiration").string(std::to_string(*ttl));
  writer.end(map);
}

}  // namespace

void write_deaths(Writer& writer, const amqp::TableWalk::RawField& header) {
  std::string list;
  Writer list_writer(list);
  write_field(list_writer, header.type, header.value);
  std::vector<std::string> entries;
  Items deaths = Value::of(list).items();
  for (Value death; deaths.next(death);)
    if (is_death(death)) entries.push_back(as_annotation_entry(death));
  writer.map_array(entries);
}

void append_deaths(std::string& fields, Value annotation) {
  std::string encoded;
  Writer writer(encoded);
  const auto list = writer.begin_list();
  Items deaths = annotation.items();
  for (Value death; deaths.next(death);)
    if (is_death(death)) write_header_entry(writer, death);
  writer.end(list);
  append_field(fields, "x-death", Value::of(encoded));
}

}  // namespace warren::amqp10
