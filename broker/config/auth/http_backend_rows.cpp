// The settings auth_http.*.
#include "broker/config/auth/auth_rows.h"

namespace warren::config::tables {

Rows http_backend_rows() {
  return {
      auth_row(
          "auth_http.http_method", Unit::text, "get",
          "get or post. With get, passwords are part of the URL",
          [](Auth& a, Text, Text value) { return keep_choice(a.http.method, value, "get|post"); }),
      auth_row("auth_http.user_path", Unit::text, "", "The URL that checks logins",
               [](Auth& a, Text, Text value) { return keep_text(a.http.user_url, value); }),
      auth_row("auth_http.vhost_path", Unit::text, "",
               "The URL that checks access to virtual hosts",
               [](Auth& a, Text, Text value) { return keep_text(a.http.vhost_url, value); }),
      auth_row("auth_http.resource_path", Unit::text, "",
               "The URL that checks access to queues and exchanges",
               [](Auth& a, Text, Text value) { return keep_text(a.http.resource_url, value); }),
      auth_row("auth_http.topic_path", Unit::text, "",
               "The URL that checks the routing keys of topic exchanges",
               [](Auth& a, Text, Text value) { return keep_text(a.http.topic_url, value); }),
      auth_row("auth_http.request_timeout", Unit::milliseconds, "5000",
               "How long a decision may take. Keep it below handshake_timeout, so that the next "
               "back end can still be asked",
               [](Auth& a, Text, Text value) { return keep_duration(a.http.timeout, value); }),
      auth_row(
          "auth_http.ssl_options.$name", Unit::text, "",
          "TLS for HTTPS. $name is cacertfile, certfile, keyfile, password, verify, depth or sni",
          [](Auth& a, Text part, Text value) { return keep_tls_option(a.http.tls, part, value); }),
      auth_row(
          "auth_http.ssl_options.$name.$item", Unit::text, "",
          "An allowed TLS version for HTTPS. $name must be versions",
          [](Auth& a, Text part, Text value) { return keep_tls_option(a.http.tls, part, value); }),
  };
}

}  // namespace warren::config::tables
