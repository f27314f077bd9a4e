#include "broker/amqp_client/amqp10_handshake.h"

#include <fmt/format.h>

#include <utility>

#include "broker/amqp_client/amqp10_link.h"

namespace warren::amqp_client {

namespace {

std::string_view sasl_mechanism_for(const Uri& uri) {
  if (uri.logs_in_by_certificate || uri.sasl == "external") return "EXTERNAL";
  return uri.sasl == "anon" || uri.account.user.empty() ? "ANONYMOUS" : "PLAIN";
}

std::string hostname_for(const Uri& uri) {
  if (!uri.hostname.empty()) return uri.hostname;
  return uri.vhost ? std::string(vhost_prefix) + *uri.vhost : uri.host;
}

}  // namespace

Amqp10Handshake::Amqp10Handshake(Uri uri, Options options, std::string container_id,
                                 amqp10::FrameWriter& frames)
    : uri_(std::move(uri)),
      options_(std::move(options)),
      container_id_(std::move(container_id)),
      frames_(frames) {
  if (uri_.sasl == "none")
    write_open();
  else
    frames_.out().append(amqp10::sasl_protocol_header);
}

std::expected<bool, std::string> Amqp10Handshake::read(std::string_view& unread) {
  constexpr std::size_t header_bytes = amqp10::amqp_protocol_header.size();
  while (step_ != Step::done) {
    if (step_ == Step::sasl_header || step_ == Step::amqp_header) {
      if (unread.size() < header_bytes) return false;
      if (const auto known = on_header(unread.substr(0, header_bytes)); !known)
        return std::unexpected(known.error());
      unread.remove_prefix(header_bytes);
    }
    const auto frame = amqp10::read_frame(unread, options_.max_frame_size);
    if (!frame) return std::unexpected(text_of(frame.error()));
    if (!*frame) return false;
    if (const auto handled = on_frame((*frame)->performative); !handled)
      return std::unexpected(handled.error());
  }
  return true;
}

std::expected<void, std::string> Amqp10Handshake::on_header(std::string_view header) {
  const bool is_sasl = header == amqp10::sasl_protocol_header;
  if (!is_sasl && header != amqp10::amqp_protocol_header)
    return std::unexpected("the server does not use AMQP 1.0");
  if (is_sasl != (step_ == Step::sasl_header))
    return std::unexpected(is_sasl ? "the broker requires SASL"
                                   : "the broker does not use SASL: add sasl=none to the URI");
  step_ = is_sasl ? Step::mechanisms : Step::open;
  return {};
}

std::expected<void, std::string> Amqp10Handshake::on_frame(amqp10::Value performative) {
  if (performative.is_null()) return {};
  if (performative.descriptor() == amqp10::Descriptor::close)
    return std::unexpected(reason_in<amqp10::Close>(performative, "closed by the broker"));
  if (step_ == Step::mechanisms) return on_mechanisms(performative);
  return step_ == Step::outcome ? on_outcome(performative) : on_open(performative);
}

std::expected<void, std::string> Amqp10Handshake::on_mechanisms(amqp10::Value performative) {
  const auto offer = amqp10::decode<amqp10::SaslMechanisms>(performative);
  if (!offer) return std::unexpected(text_of(offer.error()));
  const std::string_view mechanism = sasl_mechanism_for(uri_);
  if (!amqp10::has_symbol(offer->mechanisms, mechanism))
    return std::unexpected(fmt::format("the broker does not offer SASL {}", mechanism));
  const std::string response =
      mechanism == "PLAIN" ? '\0' + uri_.account.user + '\0' + uri_.account.password : "";
  frames_.write_sasl(amqp10::SaslInit{mechanism, response});
  step_ = Step::outcome;
  return {};
}

std::expected<void, std::string> Amqp10Handshake::on_outcome(amqp10::Value performative) {
  const auto outcome = amqp10::decode<amqp10::SaslOutcome>(performative);
  if (!outcome) return std::unexpected(text_of(outcome.error()));
  if (outcome->code != amqp10::SaslCode::ok)
    return std::unexpected(fmt::format("the broker refused the login with SASL {} (code {})",
                                       sasl_mechanism_for(uri_), static_cast<int>(outcome->code)));
  write_open();
  return {};
}

void Amqp10Handshake::write_open() {
  std::string properties;
  amqp10::Writer writer(properties);
  const auto map = writer.begin_map();
  writer.symbol("product").string(options_.product);
  writer.symbol("connection_name").string(options_.name);
  writer.end(map);
  const std::string hostname = hostname_for(uri_);
  frames_.out().append(amqp10::amqp_protocol_header);
  frames_.write(0, amqp10::Open{.container_id = container_id_,
                                .hostname = hostname,
                                .max_frame_size = options_.max_frame_size,
                                .idle_time_out = static_cast<std::uint32_t>(idle_timeout.count()),
                                .properties = amqp10::Value::of(properties)});
  step_ = Step::amqp_header;
}

std::expected<void, std::string> Amqp10Handshake::on_open(amqp10::Value performative) {
  const auto open = amqp10::decode<amqp10::Open>(performative);
  if (!open) return std::unexpected(text_of(open.error()));
  if (open->max_frame_size < amqp10::min_max_frame_size)
    return std::unexpected("the broker's max-frame-size is less than 512");
  frames_.set_max_frame_size(open->max_frame_size);
  broker_idle_timeout_ = std::chrono::milliseconds(open->idle_time_out);
  step_ = Step::done;
  return {};
}

}  // namespace warren::amqp_client
