// The composite types of AMQP 1.0's transport, messaging, transaction and SASL layers. Their views
// point into the frame that they were decoded from. Fields that Warren has no use for are skipped.
// Pure values: any thread. Source: AMQP 1.0 §2.7, §3.2, §3.4, §3.5, §4.5, §5.3.3.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/amqp10_codec/error.h"
#include "broker/amqp10_codec/value.h"
#include "broker/amqp10_codec/writer.h"

namespace warren::amqp10 {

using Symbols = std::vector<std::string_view>;
bool has_symbol(const Symbols& symbols, std::string_view wanted);

enum class Role : std::uint8_t { sender, receiver };
enum class SenderSettleMode : std::uint8_t { unsettled, settled, mixed };
enum class ReceiverSettleMode : std::uint8_t { first, second };

enum class Outcome : std::uint8_t {
  none,
  received,  // not terminal
  accepted,
  rejected,
  released,
  modified,
  declared,
};

// Any delivery state. With a txn_id it is a transactional-state that wraps the outcome, unless the
// outcome is `declared`. With neither it is null.
struct DeliveryState {
  Outcome outcome = Outcome::none;
  std::optional<std::string_view> txn_id;
  std::optional<AmqpError> error;   // rejected
  bool delivery_failed = false;     // modified
  bool undeliverable_here = false;  // modified
  Value message_annotations;        // modified: a map or null
};

struct Source {
  std::optional<std::string_view> address;
  std::uint32_t durable = 0;
  std::optional<std::string_view> expiry_policy;  // absent means "session-end"
  std::uint32_t timeout = 0;                      // seconds
  bool dynamic = false;
  Value dynamic_node_properties;
  std::optional<std::string_view> distribution_mode;
  Value filter;
  DeliveryState default_outcome;
  Symbols outcomes;
  Symbols capabilities;
};

struct Target {
  std::optional<std::string_view> address;
  std::uint32_t durable = 0;
  std::optional<std::string_view> expiry_policy;
  std::uint32_t timeout = 0;
  bool dynamic = false;
  Value dynamic_node_properties;
  Symbols capabilities;
  bool coordinator = false;  // a transaction coordinator, which has only capabilities
};

struct Open {
  std::string_view container_id;
  std::optional<std::string_view> hostname;
  std::uint32_t max_frame_size = UINT32_MAX;
  std::uint16_t channel_max = UINT16_MAX;
  std::uint32_t idle_time_out = 0;  // milliseconds; 0: none
  Symbols offered_capabilities;
  Symbols desired_capabilities;
  Value properties;
};

struct Begin {
  std::optional<std::uint16_t> remote_channel;
  std::uint32_t next_outgoing_id = 0;
  std::uint32_t incoming_window = 0;
  std::uint32_t outgoing_window = 0;
  std::uint32_t handle_max = UINT32_MAX;
  Symbols offered_capabilities;
  Symbols desired_capabilities;
  Value properties;
};

struct Attach {
  std::string_view name;
  std::uint32_t handle = 0;
  Role role = Role::sender;
  SenderSettleMode snd_settle_mode = SenderSettleMode::mixed;
  ReceiverSettleMode rcv_settle_mode = ReceiverSettleMode::first;
  std::optional<Source> source;
  std::optional<Target> target;
  Value unsettled;
  bool incomplete_unsettled = false;
  std::optional<std::uint32_t> initial_delivery_count;
  std::uint64_t max_message_size = 0;  // 0: unlimited
  Symbols offered_capabilities;
  Symbols desired_capabilities;
  Value properties;
};

struct Flow {
  std::optional<std::uint32_t> next_incoming_id;
  std::uint32_t incoming_window = 0;
  std::uint32_t next_outgoing_id = 0;
  std::uint32_t outgoing_window = 0;
  std::optional<std::uint32_t> handle;
  std::optional<std::uint32_t> delivery_count;
  std::optional<std::uint32_t> link_credit;
  std::optional<std::uint32_t> available;
  bool drain = false;
  bool echo = false;
  Value properties;
};

struct Transfer {
  std::uint32_t handle = 0;
  std::optional<std::uint32_t> delivery_id;
  std::optional<std::string_view> delivery_tag;
  std::optional<std::uint32_t> message_format;
  std::optional<bool> settled;
  bool more = false;
  std::optional<ReceiverSettleMode> rcv_settle_mode;
  DeliveryState state;
  bool resume = false;
  bool aborted = false;
};

struct Disposition {
  Role role = Role::sender;
  std::uint32_t first = 0;
  std::optional<std::uint32_t> last;
  bool settled = false;
  DeliveryState state;
};

struct Detach {
  std::uint32_t handle = 0;
  bool closed = false;
  std::optional<AmqpError> error;
};

struct End {
  std::optional<AmqpError> error;
};

struct Close {
  std::optional<AmqpError> error;
};

struct SaslMechanisms {
  Symbols mechanisms;
};

struct SaslInit {
  std::string_view mechanism;
  std::optional<std::string_view> initial_response;
  std::optional<std::string_view> hostname;
};

struct SaslChallenge {
  std::string_view challenge;
};

struct SaslResponse {
  std::string_view response;
};

enum class SaslCode : std::uint8_t { ok, auth, sys, sys_perm, sys_temp };
struct SaslOutcome {
  SaslCode code = SaslCode::ok;
};

// The amqp-value bodies of the messages to a coordinator.
struct Declare {
  Value global_id;
};

struct Discharge {
  std::string_view txn_id;
  bool fail = false;
};

// The two sections of a message that are lists of fields.
struct Header {
  bool durable = false;
  std::optional<std::uint8_t> priority;
  std::optional<std::uint32_t> ttl;  // milliseconds
  bool first_acquirer = false;
  std::uint32_t delivery_count = 0;
};

struct Properties {
  Value message_id;
  std::optional<std::string_view> user_id;
  std::optional<std::string_view> to;
  std::optional<std::string_view> subject;
  std::optional<std::string_view> reply_to;
  Value correlation_id;
  std::optional<std::string_view> content_type;
  std::optional<std::string_view> content_encoding;
  std::optional<std::int64_t> absolute_expiry_time;  // milliseconds since the Unix epoch
  std::optional<std::int64_t> creation_time;
  std::optional<std::string_view> group_id;
  std::optional<std::uint32_t> group_sequence;
  std::optional<std::string_view> reply_to_group_id;
};

// Both exist for each struct from Open on. Decoded string and symbol fields are valid UTF-8.
// Error: decode-error for another descriptor, a missing mandatory field or a field of a wrong type.
template <typename Composite>
Expected<Composite> decode(Value described);
template <typename Composite>
void encode(Writer& writer, const Composite& composite);
void encode(Writer& writer, const DeliveryState& state);

}  // namespace warren::amqp10
