// What listings show of an AMQP 1.0 connection in addition to its Connection row. Fields are named
// as in RabbitMQ's HTTP API, where "incoming" means from the client. Pure values: any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace warren::inspect {

inline constexpr std::string_view amqp10_protocol = "AMQP 1-0";  // of Connection::protocol

struct IncomingLink {
  std::uint32_t handle = 0;
  std::string link_name;
  std::string target_address;             // empty: each message has its own
  std::string snd_settle_mode = "mixed";  // or settled, unsettled
  std::uint64_t max_message_size = 0;
  std::uint32_t delivery_count = 0, credit = 0;
  std::uint64_t unconfirmed_messages = 0;
};

struct OutgoingLink {
  std::uint32_t handle = 0;
  std::string link_name, source_address;
  std::string queue_name;  // empty: the source is not a queue
  bool send_settled = false;
  std::uint64_t max_message_size = 0;  // 0: unlimited
  std::uint32_t delivery_count = 0, credit = 0;
};

struct Amqp10Session {
  std::uint16_t channel_number = 0;
  std::uint32_t handle_max = 0;
  std::uint32_t next_incoming_id = 0, incoming_window = 0, next_outgoing_id = 0;
  std::uint32_t remote_incoming_window = 0, remote_outgoing_window = 0;
  std::uint64_t outgoing_unsettled_deliveries = 0;
  std::vector<IncomingLink> incoming_links;
  std::vector<OutgoingLink> outgoing_links;
};

struct Amqp10Connection {
  std::string name, node;  // as in its Connection row
  std::string container_id;
  std::vector<Amqp10Session> sessions;  // only if they were requested
};

}  // namespace warren::inspect
