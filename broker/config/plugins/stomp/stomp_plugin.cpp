#include "broker/config/plugins/stomp/stomp_plugin.h"

#include "broker/config/rabbitmq/erlang_term.h"
#include "broker/config/tables/rows.h"

namespace warren::config {

std::vector<Setting> stomp_rows() {
  using namespace tables;
  return {
      {"stomp.default_user", Unit::text, &S::stomp_default_user,
       "The user of STOMP clients without a login. If unset, it is anonymous_login_user. With "
       "none, such clients are refused"},
      {"stomp.default_pass", Unit::text, &S::stomp_default_pass,
       "The password of stomp.default_user. If unset, it is anonymous_login_pass"},
      {"stomp.default_vhost", Unit::text, &S::stomp_default_vhost,
       "The virtual host of STOMP clients that send no host header"},
      {"stomp.ssl_cert_login", Unit::flag, &S::stomp_certificate_login,
       "Whether a client without a login header logs in with its certificate. See "
       "ssl_cert_login_from"},
      {"stomp.implicit_connect", Unit::flag, &S::stomp_implicit_connect,
       "Whether a client may omit CONNECT, and is then logged in as the default user"},
      {"stomp.login_timeout", Unit::milliseconds, &S::stomp_login_timeout,
       "The time that a STOMP client has to log in", 100, hour_ms},
      {"stomp.hide_server_info", Unit::flag, &S::stomp_hide_server_info,
       "Whether CONNECTED omits the server header"},
      {"stomp.default_topic_exchange", Unit::text, &S::stomp_topic_exchange,
       "The exchange of /topic destinations"},
      {"stomp.default_nack_requeue", Unit::flag, &S::stomp_nack_requeue,
       "Whether a NACK without a requeue header returns the message to its queue"},
      {"stomp.max_frame_size", Unit::bytes, &S::stomp_max_frame_size,
       "The largest frame that a STOMP client may send, including its body", 1, 536870912},
      {"web_stomp.ws_frame", Unit::choice, &S::web_stomp_frame_type,
       "The type of WebSocket messages to STOMP clients. A frame that is not UTF-8 is always sent "
       "as binary",
       0, any, "text|binary"},
      {"web_stomp.use_http_auth", Unit::flag, &S::web_stomp_http_auth,
       "Whether the Authorization header of the WebSocket request can log a STOMP client in"},
  };
}

std::optional<TextPair> translate_stomp_term(std::string_view key, const Term& value) {
  if (key != "stomp.default_user" || value.kind != Term::Kind::list || !value.items.empty())
    return std::nullopt;
  return TextPair{"stomp.default_user", "none"};
}

}  // namespace warren::config
