// Numbers are varints, and fields follow in the order of their struct. In a page, each summary is
// preceded by `true`. Then come `false` and, unless the search is complete, the next key.
#include "broker/protocols/mqtt/state/session_queries.h"

#include <algorithm>

#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/protocols/mqtt/state/mqtt_payload.h"
#include "broker/protocols/mqtt/state/mqtt_session_table.h"

namespace warren::mqtt {

namespace {

struct QueryTime {
  Stamp now;
  std::uint64_t wall_now = 0;

  std::uint64_t on_wall(Stamp due) const {
    return due == MqttSessionRecord::not_due ? 0 : wall_now + due.value - now.value;
  }
};

void encode_summary(ByteWriter& out, const MqttSessionRecord& record, QueryTime time) {
  encode_mqtt_key(out, record.key);
  out.varint(record.owner ? record.owner->session.node.value : 0);
  out.varint(record.expiry_s);
  out.varint(time.on_wall(record.expires));
  out.boolean(record.has_ended(time.now));
  out.boolean(!record.wills->empty());
}

bool decode_summary(ByteReader& in, MqttSessionSummary& summary) {
  if (!decode_mqtt_key(in, summary.key)) return false;
  summary.node = NodeId(static_cast<std::uint32_t>(in.varint()));
  summary.expiry_s = static_cast<std::uint32_t>(in.varint());
  summary.expires_at_ms = in.varint();
  summary.has_ended = in.boolean();
  summary.has_will = in.boolean();
  return in.ok();
}

Bytes list_sessions(const MqttSessionTable& table, const MqttSessionSearch& search,
                    QueryTime time) {
  ByteWriter out;
  std::size_t records = 0, bytes = 0;
  const MqttSessionKey* next = nullptr;
  table.visit_from(search.from, [&](const MqttSessionRecord& record) {
    if (search.stays_in_vhost && record.key.vhost != search.from.vhost) return false;
    if (records++ == search.page_records || bytes >= search.page_bytes) {
      next = &record.key;
      return false;
    }
    bytes += record.key.vhost.size() + record.key.client_id.size();
    if (client_id_contains(record.key.client_id, search.text)) {
      out.boolean(true);
      encode_summary(out, record, time);
    }
    return true;
  });
  out.boolean(false);
  if (next != nullptr) encode_mqtt_key(out, *next);
  return Bytes(out.take());
}

Bytes describe_session(const MqttSessionRecord& record, QueryTime time) {
  ByteWriter out;
  encode_summary(out, record, time);
  out.varint(record.packet_ids->received.size());
  out.varint(record.packet_ids->delivered.size() + record.packet_ids->reserved.size());
  const MqttSessionRecord::Will none{};
  const MqttSessionRecord::Will& will = record.wills->empty() ? none : record.wills->back();
  out.varint(will.delay_s);
  out.varint(time.on_wall(will.due));
  out.string(std::string_view(will.bytes).substr(0, MqttSessionDetails::max_will_bytes));
  return Bytes(out.take());
}

std::optional<Bytes> answer_recent_use(const MqttSessionTable& table, ByteReader& in, Stamp now) {
  MqttSessionKey key;
  if (!decode_mqtt_key(in, key)) return std::nullopt;
  const MqttEpoch epoch(in.varint());
  const std::uint64_t period_ms = in.varint();
  if (!in.ok() || !in.at_end()) return std::nullopt;
  const MqttSessionRecord* record = table.find(key);
  if (record == nullptr || record->epoch != epoch) return Bytes();
  const bool is_recent = now.value - std::min(now, record->connected_at).value < period_ms;
  ByteWriter out;
  out.boolean(is_recent &&
              (*record->inventory != MqttInventory() || *record->packet_ids != MqttPacketIds()));
  return Bytes(out.take());
}

}  // namespace

bool client_id_contains(std::string_view client_id, std::string_view text) {
  constexpr auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
  return text.empty() || !std::ranges::search(client_id, text, {}, lower, lower).empty();
}

Bytes mqtt_list_query(const MqttSessionSearch& search) {
  ByteWriter out = begin_mqtt_payload(MqttPayload::list_sessions);
  encode_mqtt_key(out, search.from);
  out.boolean(search.stays_in_vhost);
  out.string(search.text);
  return Bytes(out.take());
}

std::optional<MqttSessionPage> decode_mqtt_session_page(std::string_view answer) {
  ByteReader in(answer);
  MqttSessionPage page;
  while (in.boolean())
    if (!decode_summary(in, page.sessions.emplace_back())) return std::nullopt;
  if (!in.at_end() && !decode_mqtt_key(in, page.next.emplace())) return std::nullopt;
  if (!in.ok() || !in.at_end()) return std::nullopt;
  return page;
}

Bytes mqtt_details_query(const MqttSessionKey& key) {
  ByteWriter out = begin_mqtt_payload(MqttPayload::describe_session);
  encode_mqtt_key(out, key);
  return Bytes(out.take());
}

std::optional<MqttSessionDetails> decode_mqtt_session_details(std::string_view answer) {
  ByteReader in(answer);
  MqttSessionDetails details;
  if (!decode_summary(in, details.summary)) return std::nullopt;
  details.unreleased = in.varint();
  details.uncompleted = in.varint();
  details.will_delay_s = static_cast<std::uint32_t>(in.varint());
  details.will_due_at_ms = in.varint();
  details.will = in.string();
  if (!in.ok() || !in.at_end()) return std::nullopt;
  return details;
}

Bytes mqtt_recent_use_query(const MqttSessionKey& key, MqttEpoch epoch, Milliseconds period) {
  ByteWriter out = begin_mqtt_payload(MqttPayload::recent_use);
  encode_mqtt_key(out, key);
  out.varint(epoch.value);
  out.varint(static_cast<std::uint64_t>(period.count()));
  return Bytes(out.take());
}

std::optional<bool> decode_mqtt_recent_use(std::string_view answer) {
  ByteReader in(answer);
  const bool is_used = in.boolean();
  if (!in.ok() || !in.at_end()) return std::nullopt;
  return is_used;
}

std::optional<Bytes> answer_session_query(const MqttSessionTable& table, std::string_view payload,
                                          Stamp now, std::uint64_t wall_now) {
  ByteReader in(payload);
  const auto kind = static_cast<MqttPayload>(in.u8());
  if (kind == MqttPayload::recent_use) return answer_recent_use(table, in, now);
  if (kind != MqttPayload::list_sessions && kind != MqttPayload::describe_session)
    return std::nullopt;
  MqttSessionSearch search;
  if (!decode_mqtt_key(in, search.from)) return std::nullopt;
  if (kind == MqttPayload::list_sessions) {
    search.stays_in_vhost = in.boolean();
    search.text = in.string();
  }
  if (!in.ok() || !in.at_end()) return std::nullopt;
  if (kind == MqttPayload::list_sessions) return list_sessions(table, search, {now, wall_now});
  const MqttSessionRecord* record = table.find(search.from);
  return record == nullptr ? Bytes() : describe_session(*record, {now, wall_now});
}

}  // namespace warren::mqtt
