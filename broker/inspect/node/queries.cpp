#include "broker/inspect/node/queries.h"

#include <utility>

#include "broker/auth/password.h"
#include "broker/inspect/row_codec.h"

namespace warren {

std::string Query::text() const {
  return auth::base64_encode(inspect::encode_rows(std::vector{*this}));
}

std::optional<Query> Query::of(std::string_view text) {
  auto rows = inspect::decode_rows<Query>(auth::base64_decode(text).value_or(""));
  if (rows.size() != 1) return std::nullopt;
  return std::move(rows.front());
}

Query query_of(QueryKind asked, const inspect::Scope& scope) {
  return {std::to_underlying(asked), scope.sampling.value_or(inspect::Sampling()), scope.vhost};
}

}  // namespace warren
