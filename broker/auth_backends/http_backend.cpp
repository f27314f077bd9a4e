#include "broker/auth_backends/http_backend.h"

#include <map>
#include <sstream>
#include <utility>

#include "broker/auth_backends/backend_tls.h"
#include "broker/auth_backends/request_words.h"
#include "broker/auth_backends/web_endpoint.h"
#include "broker/config/values.h"

namespace warren::auth_backends {

namespace {

constexpr std::size_t max_parallel_http_requests = 16;

struct HttpDecision {
  bool allowed = false;
  std::vector<std::string> words;  // those after "allow"
};

struct HttpService {
  bool uses_post = false;
  std::map<std::string, WebEndpoint> endpoints;  // by the last word of the setting
  std::shared_ptr<WorkerPool> pool;

  // The body is never quoted, because an error page may repeat the request with its password.
  Result<HttpDecision> ask(const std::string& path, const FormFields& fields,
                           Deadline deadline) const {
    if (!endpoints.contains(path)) return refusal("auth_http.{} is not set", path);
    const WebEndpoint& endpoint = endpoints.at(path);
    const auto body = uses_post ? endpoint.post(fields, deadline) : endpoint.get(fields, deadline);
    if (!body) return std::unexpected(body.error());
    std::istringstream words(config::lower(*body));
    std::string word;
    words >> word;
    if (word == "deny") return HttpDecision();
    if (word != "allow") return refusal("auth_http.{} answered neither allow nor deny", path);
    HttpDecision decision{.allowed = true};
    while (words >> word)
      decision.words.push_back(word);
    return decision;
  }
};

class HttpAuthorizer final : public auth::Authorizer {
 public:
  HttpAuthorizer(std::shared_ptr<const HttpService> service, const auth::Identity& user,
                 std::string address, std::string client_id)
      : service_(std::move(service)),
        user_(user.name),
        tags_(fmt::format("{}", fmt::join(user.tags, " "))),
        address_(std::move(address)),
        client_id_(std::move(client_id)) {}

  std::optional<bool> check_now(const auth::AccessRequest&) override { return std::nullopt; }

  void check(const auth::AccessRequest& request,
             std::function<void(auth::Decision)> done) override {
    const bool is_topic = request.resource == auth::Resource::topic;
    const char* path = is_topic ? "topic_path" : "resource_path";
    if (request.resource == auth::Resource::vhost) path = "vhost_path";
    auto ask = [service = service_, path, is_topic, common = fields_of(request),
                keys = routing_keys_of(request)](Deadline deadline) -> Result<bool> {
      for (const std::string& key : keys) {
        FormFields fields = common;
        if (is_topic) fields.emplace_back("routing_key", key);
        const Result<HttpDecision> decision = service->ask(path, fields, deadline);
        if (!decision) return std::unexpected(decision.error());
        if (!decision->allowed) return false;
      }
      return true;
    };
    service_->pool->decide(std::move(ask), std::move(done));
  }

 private:
  FormFields fields_of(const auth::AccessRequest& request) const {
    FormFields fields{{"username", user_}, {"vhost", std::string(request.vhost)}, {"tags", tags_}};
    const bool is_topic = request.resource == auth::Resource::topic;
    if (!client_id_.empty())
      fields.emplace_back(is_topic ? "variable_map.client_id" : "client_id", client_id_);
    if (request.resource == auth::Resource::vhost) {
      fields.emplace_back("ip", address_);
      return fields;
    }
    fields.emplace_back("resource", word_for(request.resource));
    fields.emplace_back("name", request.name);
    fields.emplace_back("permission", word_for(request.access));
    if (!is_topic) return fields;
    fields.emplace_back("variable_map.username", user_);
    fields.emplace_back("variable_map.vhost", request.vhost);
    return fields;
  }

  const std::shared_ptr<const HttpService> service_;
  const std::string user_, tags_, address_, client_id_;
};

Result<auth::Identity> http_login(const std::shared_ptr<const HttpService>& service,
                                  const auth::Credentials& credentials, const std::string& address,
                                  Deadline deadline) {
  FormFields fields{{"username", credentials.user}};
  if (!credentials.password.empty()) fields.emplace_back("password", credentials.password);
  if (!credentials.client_id.empty()) {
    fields.emplace_back("client_id", credentials.client_id);
    fields.emplace_back("vhost", credentials.vhost);
  }
  const Result<HttpDecision> decision = service->ask("user_path", fields, deadline);
  if (!decision) return std::unexpected(decision.error());
  if (!decision->allowed) return refusal("the HTTP back end denied the login");
  const bool only_authorizes = credentials.proof == auth::Proof::other_backend;
  auth::Identity user{credentials.user, only_authorizes ? credentials.tags : decision->words};
  user.authorizer = std::make_shared<HttpAuthorizer>(service, user, address, credentials.client_id);
  return user;
}

class HttpBackend final : public auth::Backend {
 public:
  explicit HttpBackend(std::shared_ptr<const HttpService> service) : service_(std::move(service)) {}

  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo& connection,
                    auth::LoginCallback done) override {
    if (credentials.user.empty()) return done(refusal(""));
    // A service could take it for a login with a certificate, which has no password.
    if (credentials.proof == auth::Proof::password && credentials.password.empty())
      return done(refusal("an empty password is never accepted"));
    service_->pool->submit<auth::Identity>(
        std::bind_front(http_login, service_, credentials, connection.peer_host), std::move(done));
  }

  bool is_hanging() const override { return service_->pool->is_hanging(); }

  void stop() override { service_->pool->stop(); }

 private:
  const std::shared_ptr<const HttpService> service_;
};

}  // namespace

Result<std::shared_ptr<auth::Backend>> make_http_backend(const config::HttpAuthSettings& settings,
                                                         ServerStatuses& statuses) {
  if (auto usable = check_backend_tls("auth_http.ssl_options", settings.tls); !usable)
    return std::unexpected(usable.error());
  const auto service = std::make_shared<HttpService>();
  service->uses_post = settings.method == "post";
  const auto status = statuses.emplace_back(std::make_shared<ServerStatus>("http"));
  service->pool = std::make_shared<WorkerPool>("auth_http", max_parallel_http_requests,
                                               settings.timeout, status);
  for (const auto& [path, url] :
       {std::pair("user_path", settings.user_url), std::pair("vhost_path", settings.vhost_url),
        std::pair("resource_path", settings.resource_url),
        std::pair("topic_path", settings.topic_url)}) {
    if (url.empty()) continue;
    const Result<WebEndpoint> endpoint = WebEndpoint::parse(url, settings.tls);
    if (!endpoint) return refusal("auth_http.{}: {}", path, endpoint.error().text);
    service->endpoints.emplace(path, *endpoint);
  }
  return std::make_shared<HttpBackend>(service);
}

}  // namespace warren::auth_backends
