// Adds the beginning of a retained message's or a will's payload to its row. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <string_view>

#include "broker/auth/password.h"
#include "broker/protocols/http/messaging/message_json.h"

namespace warren::http {

// `is_cut`: the payload is longer than `bytes`.
inline void add_payload(boost::json::object& row, std::string_view bytes, bool is_cut) {
  const auto text = payload_text(bytes, is_cut);
  row["payload"] = text ? std::string(*text) : auth::base64_encode(bytes);
  row["payload_encoding"] = text ? "string" : "base64";
  row["payload_truncated"] = is_cut;
}

}  // namespace warren::http
