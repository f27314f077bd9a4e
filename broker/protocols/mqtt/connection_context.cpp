#include "broker/protocols/mqtt/connection_context.h"

namespace warren::mqtt {

void ConnectionContext::fail_with(const Error& error) const {
  if (service::is_due_to_outage(error)) return fail(ReasonCode::server_busy, error.text);
  switch (error.code) {
    case ReplyCode::access_refused:
      return fail(ReasonCode::not_authorized, error.text);
    case ReplyCode::content_too_large:
    case ReplyCode::resource_error:
      return fail(ReasonCode::quota_exceeded, error.text);
    case ReplyCode::internal_error:
      return fail(ReasonCode::server_busy, error.text);
    case ReplyCode::connection_forced:
      if (error.text == service::shutdown_error().text)
        return fail(ReasonCode::server_shutting_down, error.text);
      return fail(client.login().has_expired() ? ReasonCode::maximum_connect_time
                                               : ReasonCode::administrative_action,
                  error.text);
    default:
      return fail(ReasonCode::implementation_specific_error, error.text);
  }
}

Result<void> ConnectionContext::check_publish(std::string_view routing_key) const {
  service::Login& login = client.login();
  Result<void> allowed =
      login.may(service::Access::write, service::Resource::exchange, settings.exchange);
  if (!allowed) return allowed;
  return login.permissions().check_publish(client.context().catalog(), settings.exchange,
                                           routing_key, {});
}

}  // namespace warren::mqtt
