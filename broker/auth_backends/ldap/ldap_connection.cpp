#include "broker/auth_backends/ldap/ldap_connection.h"

#include <ldap.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <openldap.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "broker/auth_backends/backend_tls.h"
#include "broker/auth_backends/host_lookup.h"
#include "broker/auth_backends/ldap/ldap_tls.h"
#include "broker/config/values.h"

namespace warren::auth_backends {

namespace {

constexpr int max_ldap_entries = 10000;  // of one search; more are an error

timeval timeval_until(Deadline deadline) {
  const auto ms = time_until(deadline).count();
  return {ms / 1000, ms % 1000 * 1000};
}

// The library's own timeouts cover neither writes nor a reply that stops halfway.
void limit_socket_waits(int socket, Deadline deadline) {
  const timeval timeout = timeval_until(deadline);
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
    ::setsockopt(socket, SOL_SOCKET, option, &timeout, sizeof timeout);
}

// A name often stands for several servers, so an address that has a successor gets half the time.
Result<int> connect_socket(const config::Endpoint& server, Deadline deadline) {
  const Result<HostAddresses> addresses = look_up_host(server.host, server.port, deadline);
  if (!addresses) return std::unexpected(addresses.error());
  int error = 0;
  for (const addrinfo* address = addresses->get(); address != nullptr; address = address->ai_next) {
    const int socket = ::socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;
    error = errno;
    if (socket < 0) continue;
    ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    limit_socket_waits(socket, address->ai_next ? deadline - time_until(deadline) / 2 : deadline);
    if (::connect(socket, address->ai_addr, address->ai_addrlen) == 0) return socket;
    error = errno == EINPROGRESS ? ETIMEDOUT : errno;
    ::close(socket);
  }
  return refusal("cannot connect: {}", std::generic_category().message(error));
}

std::string take_ldap_string(char* text) {
  std::string copy = text == nullptr ? "" : text;
  ldap_memfree(text);
  return copy;
}

void append_values(LDAP* handle, LDAPMessage* entry, const std::string& attribute,
                   std::vector<std::string>& out) {
  if (attribute.empty()) return out.push_back(take_ldap_string(ldap_get_dn(handle, entry)));
  berval** values = ldap_get_values_len(handle, entry, attribute.c_str());
  for (berval** value = values; value != nullptr && *value != nullptr; ++value)
    out.emplace_back((*value)->bv_val, (*value)->bv_len);
  ldap_value_free_len(values);
}

}  // namespace

void LdapConnection::Unbind::operator()(ldap* handle) const {
  ldap_unbind_ext(handle, nullptr, nullptr);
}

void LdapConnection::initialize_library() {
  LDAP* handle = nullptr;
  if (ldap_initialize(&handle, nullptr) != LDAP_SUCCESS) return;  // it does not connect
  Unbind()(handle);
}

Result<LdapConnection> LdapConnection::open(const config::Endpoint& server,
                                            const config::LdapSettings& settings,
                                            Deadline deadline) {
  const Result<int> socket = connect_socket(server, deadline);
  if (!socket) return std::unexpected(socket.error());
  LDAP* handle = nullptr;
  const int code =
      ldap_init_fd(*socket, LDAP_PROTO_TCP, ("ldap://" + server.text()).c_str(), &handle);
  if (code != LDAP_SUCCESS) {
    ::close(*socket);
    return refusal("cannot connect: {}", ldap_err2string(code));
  }
  LdapConnection connection(handle, deadline);
  limit_socket_waits(*socket, deadline);
  const int version = LDAP_VERSION3, aliases = LDAP_DEREF_ALWAYS;
  ldap_set_option(handle, LDAP_OPT_PROTOCOL_VERSION, &version);
  ldap_set_option(handle, LDAP_OPT_DEREF, &aliases);
  ldap_set_option(handle, LDAP_OPT_REFERRALS, LDAP_OPT_OFF);
  ldap_set_option(handle, LDAP_OPT_RESTART, LDAP_OPT_ON);
  if (settings.use_ssl || settings.use_starttls)
    if (auto started = connection.start_tls(settings, server.host); !started)
      return std::unexpected(started.error());
  return connection;
}

Result<void> LdapConnection::start_tls(const config::LdapSettings& settings,
                                       const std::string& host) {
  Result<void> started;
  if (settings.use_starttls)
    started = call("StartTLS", [this] {
      return ldap_extended_operation_s(handle_.get(), LDAP_EXOP_START_TLS, nullptr, nullptr,
                                       nullptr, nullptr, nullptr);
    });
  if (!started) return started;
  started = add_tls_layer(*handle_, client_options_of(settings.tls), host);
  if (started) return {};
  return refusal("the TLS handshake failed: {}: check auth_ldap.port and auth_ldap.ssl_options",
                 started.error().text);
}

Result<void> LdapConnection::call(std::string_view what, const std::function<int()>& operation) {
  if (failure_) return std::unexpected(*failure_);
  int socket = -1;
  ldap_get_option(handle_.get(), LDAP_OPT_DESC, &socket);
  limit_socket_waits(socket, deadline_);
  const timeval timeout = timeval_until(deadline_);
  ldap_set_option(handle_.get(), LDAP_OPT_TIMEOUT, &timeout);
  ldap_set_option(handle_.get(), LDAP_OPT_NETWORK_TIMEOUT, &timeout);
  // Without a socket, the library would connect again by itself, and without TLS.
  int code = LDAP_SERVER_DOWN;
  if (socket >= 0) code = Deadline::clock::now() < deadline_ ? operation() : LDAP_TIMEOUT;
  if (code == LDAP_SUCCESS) return {};
  const auto error = refusal("{} failed: {}", what, ldap_err2string(code));
  if (LDAP_API_ERROR(code) || code == LDAP_BUSY || code == LDAP_UNAVAILABLE ||
      code == LDAP_TIMELIMIT_EXCEEDED) {
    failure_ = error.error();
    ::shutdown(socket, SHUT_RDWR);  // so that closing does not wait for the server
  }
  return error;
}

Result<void> LdapConnection::bind(const std::string& dn, const std::string& password) {
  berval secret{password.size(), const_cast<char*>(password.data())};
  return call(fmt::format("the LDAP bind as '{}'", dn.substr(0, 255)), [&] {
    return ldap_sasl_bind_s(handle_.get(), dn.c_str(), LDAP_SASL_SIMPLE, &secret, nullptr, nullptr,
                            nullptr);
  });
}

Result<std::vector<std::string>> LdapConnection::search(const LdapSearch& search) {
  constexpr int scopes[] = {LDAP_SCOPE_BASE, LDAP_SCOPE_ONELEVEL, LDAP_SCOPE_SUBTREE};
  LDAP* handle = handle_.get();
  std::string wanted = search.attribute.empty() ? LDAP_NO_ATTRS : search.attribute;
  char* attributes[] = {wanted.data(), nullptr};
  LDAPMessage* answer = nullptr;
  const Result<void> searched = call(fmt::format("the LDAP search in '{}'", search.base), [&] {
    return ldap_search_ext_s(handle, search.base.c_str(), scopes[static_cast<int>(search.scope)],
                             search.filter.c_str(), attributes, 0, nullptr, nullptr, nullptr,
                             max_ldap_entries, &answer);
  });
  const std::unique_ptr<LDAPMessage, int (*)(LDAPMessage*)> owner(answer, ldap_msgfree);
  if (!searched) return std::unexpected(searched.error());
  std::vector<std::string> found;
  for (LDAPMessage* entry = ldap_first_entry(handle, answer); entry != nullptr;
       entry = ldap_next_entry(handle, entry))
    append_values(handle, entry, search.attribute, found);
  return found;
}

std::string normalized_dn(const std::string& dn) {
  char* normalized = nullptr;
  ldap_dn_normalize(dn.c_str(), LDAP_DN_FORMAT_LDAP, &normalized, LDAP_DN_FORMAT_LDAPV3);
  return config::lower(normalized == nullptr ? dn : take_ldap_string(normalized));
}

}  // namespace warren::auth_backends
