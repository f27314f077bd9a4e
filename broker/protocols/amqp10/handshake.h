// Handshake: the two protocol headers, SASL and open. Owned by the connection; lives on its
// reactor. Source: AMQP 1.0 §2.2, §2.4.1, §5.3.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include "broker/protocols/amqp10/connection_context.h"
#include "broker/protocols/amqp10/jms/client_id_claim.h"

namespace warren::amqp10 {

class Handshake {
 public:
  // `exceeded_limit`: the node's connection limit, if this client is over it.
  Handshake(ConnectionContext& context, net::BufferedStream& stream,
            std::optional<std::uint32_t> exceeded_limit);

  bool expects_header() const { return step_ == Step::sasl_header || step_ == Step::amqp_header; }
  // No input may be passed until the login, the check of the vhost or the claim of the client id
  // has a result.
  bool is_waiting() const { return step_ == Step::authenticating || step_ == Step::entering; }
  bool is_complete() const { return step_ == Step::complete; }
  std::string_view step_name() const;
  // The largest frame that the client may send now.
  std::uint32_t frame_max() const;
  std::uint16_t channel_max() const { return channel_max_; }

  // An error ends the connection. Later errors go to ConnectionContext::fail.
  Checked<void> on_header(std::string_view header);
  Checked<void> on_frame(const Frame& frame);
  // Writes what the client expects before a failed connection ends. True: a close frame may follow.
  bool prepare_close();

  // Error: the connection has lost its client id. REQUIRES: is_complete().
  Checked<void> check_client_id() const;
  // The connection is closing.
  void release_client_id();

  // Adds what was negotiated.
  void describe(service::ClientDescription& description) const;

 private:
  enum class Step : std::uint8_t {
    sasl_header,
    sasl_init,
    sasl_response,
    authenticating,
    amqp_header,
    open,
    entering,
    complete
  };

  Checked<void> on_init(Value performative);
  Checked<void> on_response(std::string_view response);
  void on_login(const std::string& user, const Result<void>& result);
  Checked<void> on_open(Value performative);
  Checked<void> check_admission() const;
  void on_entered(const Result<void>& result);
  void complete();
  void write_open(bool is_refused);

  ConnectionContext& context_;
  net::BufferedStream& stream_;
  const std::optional<std::uint32_t> exceeded_limit_;
  const std::uint64_t connected_at_ms_;
  auth::SaslExchange sasl_;
  Step step_ = Step::sasl_header;
  std::string mechanism_;
  bool has_met_outage_ = false;  // the login failed because a back end is unavailable
  // From the client's open.
  std::string encoded_properties_;
  std::uint16_t channel_max_ = 0;
  bool wants_unique_id_ = false;
  std::unique_ptr<ClientIdClaim> claim_;
};

}  // namespace warren::amqp10
