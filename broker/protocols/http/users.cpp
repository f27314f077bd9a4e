// GET /api/users[/name], for administrators, and /api/whoami
#include "broker/protocols/http/arguments.h"
#include "broker/protocols/http/listers.h"

namespace warren::http {

namespace json = boost::json;

boost::asio::awaitable<Response> get_users(inspect::Inspector& inspector, Request request) {
  if (!request.is_administrator()) co_return not_authorised("Not administrator user");
  const bool one = request.part.contains("name");
  json::array rows;
  for (const auto& row : co_await collect<inspect::User>(inspector, "")) {
    if (one && row.name != request.at("name")) continue;
    rows.push_back(json::object{{"name", row.name},
                                {"password_hash", row.password_hash},
                                {"hashing_algorithm", row.hashing_algorithm},
                                {"tags", texts_json(row.tags)},
                                {"limits", arguments_json(row.limits)}});
  }
  if (one) co_return one_response(request, rows);
  co_return list_response(request, std::move(rows));
}

boost::asio::awaitable<Response> get_whoami(inspect::Inspector&, Request request) {
  co_return Response{200, json::object{{"name", request.login.user},
                                       {"tags", texts_json(request.login.tags)},
                                       {"is_internal_user", true}}};
}

}  // namespace warren::http
