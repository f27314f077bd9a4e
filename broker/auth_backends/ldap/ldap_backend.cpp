#include "broker/auth_backends/ldap/ldap_backend.h"

#include <algorithm>
#include <utility>

#include "broker/auth_backends/backend_tls.h"
#include "broker/auth_backends/ldap/ldap_evaluator.h"
#include "broker/auth_backends/ldap/ldap_servers.h"
#include "broker/auth_backends/request_words.h"

namespace warren::auth_backends {

namespace {

using config::LdapBind;
using config::LdapQuery;

// State shared by the back end, its authorizers and their running requests.
struct Directory {
  Directory(config::LdapSettings given, std::shared_ptr<ServerStatus> status)
      : settings(std::move(given)),
        pool(std::make_shared<WorkerPool>("auth_ldap", settings.pool_size, settings.timeout,
                                          std::move(status))) {}

  const LdapQuery& query_for(auth::Resource resource) const {
    if (resource == auth::Resource::vhost) return vhost_query;
    return resource == auth::Resource::topic ? topic_query : resource_query;
  }

  template <typename T>
  Result<T> run(const std::function<Result<T>(LdapConnection&)>& request, Deadline deadline) {
    Result<T> result = refusal("");
    const auto answered =
        servers.run([&](LdapConnection& ldap) { result = request(ldap); }, deadline);
    return answered ? result : std::unexpected(answered.error());
  }

  const config::LdapSettings settings;
  const LdapQuery vhost_query = config::parse_ldap_query(settings.vhost_query).value();
  const LdapQuery resource_query = config::parse_ldap_query(settings.resource_query).value();
  const LdapQuery topic_query = config::parse_ldap_query(settings.topic_query).value();
  const config::LdapTagQueries tag_queries =
      config::parse_ldap_tag_queries(settings.tag_queries).value();
  LdapServers servers{settings};
  const std::shared_ptr<WorkerPool> pool;
};

Result<void> bind_as(LdapConnection& ldap, const LdapBind& account) {
  if (account.kind == LdapBind::Kind::anonymous) return ldap.bind("", "");
  return ldap.bind(account.dn, account.password);
}

class LdapAuthorizer final : public auth::Authorizer {
 public:
  LdapAuthorizer(std::shared_ptr<Directory> directory, LdapVariables user, LdapBind account)
      : directory_(std::move(directory)), user_(std::move(user)), account_(std::move(account)) {}

  std::optional<bool> check_now(const auth::AccessRequest& request) override {
    const LdapQuery::Form form = directory_->query_for(request.resource).form;
    if (form != LdapQuery::Form::allow && form != LdapQuery::Form::deny) return std::nullopt;
    return form == LdapQuery::Form::allow;
  }

  void check(const auth::AccessRequest& request,
             std::function<void(auth::Decision)> done) override {
    auto ask = [directory = directory_, account = account_, resource = request.resource,
                variables = variables_of(request),
                keys = routing_keys_of(request)](LdapConnection& ldap) mutable -> Result<bool> {
      if (auto bound = bind_as(ldap, account); !bound) return std::unexpected(bound.error());
      return std::ranges::all_of(keys, [&](const std::string& key) {
        if (resource == auth::Resource::topic) variables.set("routing_key", key);
        return LdapEvaluator(ldap, directory->settings, variables)
            .allows(directory->query_for(resource));
      });
    };
    directory_->pool->decide(std::bind_front(&Directory::run<bool>, directory_, std::move(ask)),
                             std::move(done));
  }

 private:
  LdapVariables variables_of(const auth::AccessRequest& request) const {
    LdapVariables variables = user_;
    variables.set("vhost", request.vhost);
    if (request.resource == auth::Resource::vhost) return variables;
    variables.set("resource", word_for(request.resource));
    variables.set("name", request.name);
    variables.set("permission", word_for(request.access));
    variables.set("variable_map.username", *user_.find("username"));
    variables.set("variable_map.vhost", request.vhost);
    return variables;
  }

  const std::shared_ptr<Directory> directory_;
  const LdapVariables user_;
  const LdapBind account_;  // runs the queries
};

// One login on one connection.
class LdapLogin {
 public:
  LdapLogin(const std::shared_ptr<Directory>& directory, const auth::Credentials& credentials,
            LdapConnection& ldap)
      : directory_(directory),
        settings_(directory->settings),
        credentials_(credentials),
        ldap_(ldap),
        variables_(credentials.user) {}

  Result<auth::Identity> run() {
    const bool searches_first = !settings_.dn_lookup_attribute.empty() &&
                                settings_.dn_lookup_bind.kind != LdapBind::Kind::as_user;
    const Result<std::string> dn = searches_first ? search_then_bind() : bind_then_search();
    if (!dn) return std::unexpected(dn.error());
    variables_.set("user_dn", *dn);
    const LdapBind account = queries_as_user() ? bound_as_ : settings_.other_bind;
    if (!queries_as_user())
      if (auto bound = bind_as(ldap_, account); !bound) return std::unexpected(bound.error());
    auth::Identity user{credentials_.user};
    for (const auto& [tag, query] : directory_->tag_queries)
      if (LdapEvaluator(ldap_, settings_, variables_).allows(query)) user.tags.push_back(tag);
    user.authorizer = std::make_shared<LdapAuthorizer>(directory_, variables_, account);
    return user;
  }

 private:
  bool queries_as_user() const { return settings_.other_bind.kind == LdapBind::Kind::as_user; }

  Result<std::string> search_then_bind() {
    if (auto bound = bind_as(ldap_, settings_.dn_lookup_bind); !bound)
      return std::unexpected(bound.error());
    Result<std::string> dn = search_user();
    if (!dn) return dn;
    if (auto bound = bind_user(*dn); !bound) return std::unexpected(bound.error());
    return dn;
  }

  Result<std::string> bind_then_search() {
    const auto dn = variables_.fill_dn(settings_.user_dn_pattern);
    const auto name =
        settings_.user_bind_pattern.empty() ? dn : variables_.fill_dn(settings_.user_bind_pattern);
    if (!dn || !name)
      return refusal(
          "the user name cannot be inserted into auth_ldap.user_dn_pattern or user_bind_pattern");
    if (auto bound = bind_user(*name); !bound) return std::unexpected(bound.error());
    return settings_.dn_lookup_attribute.empty() ? *dn : search_user();
  }

  // A user who is already authenticated needs no password, unless the queries run as that user.
  Result<void> bind_user(const std::string& name) {
    const bool needs_password = credentials_.proof == auth::Proof::password || queries_as_user();
    if (needs_password && credentials_.password.empty())
      return refusal("a user without a password cannot query LDAP: set auth_ldap.other_bind");
    bound_as_ = needs_password ? LdapBind{LdapBind::Kind::account, name, credentials_.password}
                               : settings_.other_bind;
    return bind_as(ldap_, bound_as_);
  }

  Result<std::string> search_user() {
    const std::optional<std::string> value = variables_.fill_text(settings_.user_dn_pattern);
    if (!value) return refusal("the user name cannot be inserted into auth_ldap.user_dn_pattern");
    const auto found = ldap_.search({settings_.dn_lookup_base, LdapSearch::Scope::subtree,
                                     equality_filter(settings_.dn_lookup_attribute, *value)});
    if (!found) return std::unexpected(found.error());
    if (found->size() != 1)
      return refusal("LDAP has {} entries for this user below '{}'", found->size(),
                     settings_.dn_lookup_base);
    return found->front();
  }

  const std::shared_ptr<Directory>& directory_;
  const config::LdapSettings& settings_;
  const auth::Credentials& credentials_;
  LdapConnection& ldap_;
  LdapVariables variables_;
  LdapBind bound_as_;
};

class LdapBackend final : public auth::Backend {
 public:
  explicit LdapBackend(std::shared_ptr<Directory> directory) : directory_(std::move(directory)) {}

  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo&,
                    auth::LoginCallback done) override {
    if (credentials.user.empty()) return done(refusal(""));
    // Servers may accept it for any DN, as an anonymous bind (RFC 4513 §5.1.2). Some read a
    // password only up to its first zero byte.
    if (credentials.proof == auth::Proof::password &&
        (credentials.password.empty() || credentials.password.starts_with('\0')))
      return done(refusal("an empty password is never accepted"));
    auto log_in = [directory = directory_, credentials](LdapConnection& ldap) {
      return LdapLogin(directory, credentials, ldap).run();
    };
    directory_->pool->submit<auth::Identity>(
        std::bind_front(&Directory::run<auth::Identity>, directory_, std::move(log_in)),
        std::move(done));
  }

  bool is_hanging() const override { return directory_->pool->is_hanging(); }

  void stop() override { directory_->pool->stop(); }

 private:
  const std::shared_ptr<Directory> directory_;
};

}  // namespace

Result<std::shared_ptr<auth::Backend>> make_ldap_backend(const config::LdapSettings& settings,
                                                         ServerStatuses& statuses) {
  if (auto usable = check_backend_tls("auth_ldap.ssl_options", settings.tls); !usable)
    return std::unexpected(usable.error());
  const auto status = statuses.emplace_back(std::make_shared<ServerStatus>("ldap"));
  return std::make_shared<LdapBackend>(std::make_shared<Directory>(settings, status));
}

}  // namespace warren::auth_backends
