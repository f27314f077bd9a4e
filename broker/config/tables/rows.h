// The data of table.h, with one source for each subject, and the helpers that they share.
// Pure: any thread.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/table.h"
#include "broker/config/values.h"

namespace warren::config::tables {

using S = Settings;
using Rows = std::vector<Setting>;
using Text = std::string_view;
constexpr std::uint64_t any = std::numeric_limits<std::uint64_t>::max();
constexpr std::uint64_t hour_ms = 3'600'000;

// Keeps what `parsed` holds in `field`, or says what is wrong.
template <typename T>
std::string keep(T& field, const Parsed<T>& parsed) {
  if (!parsed) return parsed.error();
  field = *parsed;
  return {};
}

Assign port_into(Endpoint S::* where);
Assign host_into(Endpoint S::* where);
// A port alone leaves the host empty, for load to fill in.
Parsed<Endpoint> parse_listener(Text value);
void add_tls_options(Rows& rows, Text prefix, const std::function<TlsOptions*(S&)>& options);

Rows node_rows();
Rows http_rows();
Rows tls_rows();
Rows web_rows();
Rows response_header_rows();
Rows cluster_rows();
Rows formation_rows();
Rows member_rows();
Rows user_rows();
Rows vhost_rows();
Rows tag_rows();
Rows amqp_rows();
Rows message_rows();
Rows plugin_listener_rows(const Plugin& plugin);
Rows resource_rows();
Rows timing_rows();
Rows diagnose_rows();
Rows s3_rows();
Rows log_rows();
Rows log_output_rows();

}  // namespace warren::config::tables
