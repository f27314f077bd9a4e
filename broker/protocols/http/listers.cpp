#include "broker/protocols/http/listers.h"

#include <fmt/format.h>

#include <charconv>

#include "broker/routing/binding_table.h"

namespace warren::http {

namespace json = boost::json;

// The rows that `answer` holds are freed aside too.
boost::asio::awaitable<Response> answer_aside(inspect::Inspector& inspector,
                                              std::move_only_function<Response()> answer) {
  return await_value<Response>([&inspector, answer = std::move(answer)](auto done) mutable {
    inspector.run_aside(
        [answer = std::move(answer), done = std::move(done)]() mutable { done(answer()); });
  });
}

// A name is "host:port -> host:port". That of a Unix socket's client has no port.
json::object peer_json(const std::string& connection) {
  std::string_view host = std::string_view(connection).substr(0, connection.find(" -> "));
  std::uint16_t port = 0;
  if (const std::size_t colon = host.rfind(':'); colon != host.npos) {
    std::from_chars(host.data() + colon + 1, host.data() + host.size(), port);
    host = host.substr(0, colon);
  } else {
    host = host.substr(0, host.find('#'));
  }
  return {{"name", connection}, {"peer_host", host}, {"peer_port", port}};
}

json::array exchange_types_json() {
  json::array out;
  for (std::string_view name : routing::exchange_type_names)
    out.push_back(json::object{
        {"name", name}, {"description", fmt::format("{} exchange", name)}, {"enabled", true}});
  return out;
}

json::array contexts_json(const std::vector<inspect::Listener>& listeners) {
  json::array out;
  for (const inspect::Listener& listener : listeners)
    if (listener.protocol.starts_with("http"))
      out.push_back(
          json::object{{"node", listener.node},
                       {"description", listener.protocol == "http" ? "RabbitMQ Management"
                                                                   : "RabbitMQ Prometheus"},
                       {"path", "/"},
                       {"ip", listener.address},
                       {"port", std::to_string(listener.port)},
                       {"ssl_opts", json::array()}});
  return out;
}

void put_runtime_versions(json::object& into) {
  into["erlang_version"] = "0.0.0";
  into["erlang_full_version"] = "none: Warren is written in C++";
  into["crypto_lib_version"] = "OpenSSL";
}

}  // namespace warren::http
