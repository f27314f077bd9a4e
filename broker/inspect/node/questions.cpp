#include "broker/inspect/node/questions.h"

#include "broker/auth/password.h"
#include "broker/inspect/row_codec.h"

namespace warren {

std::string Question::text() const {
  return auth::base64_encode(inspect::encode_rows(std::vector{*this}));
}

std::optional<Question> Question::of(std::string_view text) {
  auto rows = inspect::decode_rows<Question>(auth::base64_decode(text).value_or(""));
  if (rows.size() != 1) return std::nullopt;
  return std::move(rows.front());
}

}  // namespace warren
