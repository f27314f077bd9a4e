// The settings of the HTTP API and the metrics listener.
#include "broker/config/tables/rows.h"

namespace warren::config::tables {

namespace {

// "none", a port, or address:port.
std::string assign_metrics_listener(S& s, Text, Text value) {
  s.prometheus_port_given = true;
  if (lower(value) == "none") return keep(s.prometheus.port, parse_port("0"));
  if (!value.contains(':')) return keep(s.prometheus.port, parse_port(value));
  return keep(s.prometheus, parse_endpoint(value, "", 0));
}

std::string assign_management_port(S& s, Text, Text value) {
  s.tls.plain_management = lower(value) != "none";
  return s.tls.plain_management ? keep(s.management.port, parse_port(value)) : "";
}

// With a slash before it, and none behind.
Assign path_into(std::string S::* where) {
  return [where](S& s, Text, Text value) {
    while (value.ends_with('/'))
      value.remove_suffix(1);
    s.*where = (value.empty() || value.starts_with('/') ? "" : "/") + std::string(value);
    return std::string();
  };
}

}  // namespace

Rows http_rows() {
  return {
      {"management.tcp.port", Unit::port, Assign(assign_management_port),
       "The port of the HTTP API, which warrenctl also uses, or none", 0, any, "", "15672"},
      {"management.tcp.ip", Unit::text, host_into(&S::management),
       "The address of the HTTP API. The default is local only, because this port has no TLS. Set "
       "it "
       "to reach the API from other machines",
       0, any, "", "localhost"},
      {"management.path_prefix", Unit::text, path_into(&S::management_path_prefix),
       "An additional path prefix for the HTTP API, for use behind a proxy that does not strip it",
       0, any, "", ""},
      {"management.enabled", Unit::flag, Assign([](S& s, Text, Text value) -> std::string {
         const auto flag = parse_bool(value);
         if (!flag) return flag.error();
         s.management_off = !*flag;
         return {};
       }),
       "Whether the HTTP API is enabled. warrenctl needs it", 0, any, "", "true"},
      {"prometheus.tcp.port", Unit::port, Assign(assign_metrics_listener),
       "The port for Prometheus metrics. none disables the listener. If unset, it is "
       "management.tcp.port plus 20, or 15692 with RabbitMQ's files, provided that the port is "
       "free",
       0, any, "", "15692"},
      {"prometheus.tcp.ip", Unit::text, host_into(&S::prometheus),
       "The address of the metrics listener. If unset, it is localhost. It is management.tcp.ip if "
       "that is on loopback, if the metrics' port is set or needs a login, and in the container "
       "image",
       0, any, "", ""},
      {"prometheus.tcp.listener", Unit::port, Assign(assign_metrics_listener),
       "The address and port of the metrics listener as address:port, or none", 0, any, "", ""},
      {"prometheus.path", Unit::text, Assign([](S& s, Text part, Text value) {
         path_into (&S::prometheus_path)(s, part, value);
         return std::string(s.prometheus_path.empty() ? "a path is needed, such as /metrics" : "");
       }),
       "The URL path of the metrics", 0, any, "", "/metrics"},
      {"prometheus.return_per_object_metrics", Unit::flag, &S::prometheus_per_object,
       "Whether prometheus.path returns one series per queue and channel instead of totals"},
      {"prometheus.authentication.enabled", Unit::flag, &S::prometheus_needs_login,
       "Whether a scrape needs the login of a user with the tag monitoring or administrator"},
  };
}

}  // namespace warren::config::tables
