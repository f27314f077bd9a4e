// The settings auth_ldap.*.
#include "broker/config/auth/auth_rows.h"
#include "broker/config/auth/ldap_query.h"

namespace warren::config::tables {

namespace {

std::string assign_ldap_server(Auth& a, Text name, Text value) {
  if (value.contains('/')) return "write a host name, not a URL. auth_ldap.use_ssl selects LDAPS";
  const auto server = parse_endpoint(value, "", a.ldap.port);
  if (!server) return server.error();
  if (server->host.empty()) return "a host name is needed";
  return keep_text(a.ldap.servers[std::string(name)], value);
}

std::string assign_ldap_tls(Auth& a, Text option, Text value) {
  return keep_tls_option(a.ldap.tls, option, value);
}

AssignAuth ldap_text_into(std::string LdapSettings::* field) {
  return [field](Auth& a, Text, Text value) {
    return keep_text(a.ldap.*field, value == "none" ? "" : value);
  };
}

AssignAuth ldap_bind_into(LdapBind LdapSettings::* field) {
  return [field](Auth& a, Text part, Text value) {
    LdapBind& bind = a.ldap.*field;
    bind.kind = LdapBind::Kind::account;
    if (part == "user_dn") return keep_text(bind.dn, value);
    if (part == "password") return keep_text(bind.password, value);
    if (!part.empty()) return unsupported_auth_key();
    bind.kind = value == "anon" ? LdapBind::Kind::anonymous : LdapBind::Kind::as_user;
    // The value is not quoted, because a mistaken one may have the password.
    return std::string(value == "anon" || value == "as_user" ? "" : "write as_user or anon");
  };
}

AssignAuth ldap_query_into(std::string LdapSettings::* field) {
  return [field](Auth& a, Text, Text value) {
    const auto query = parse_ldap_query(value);
    return query ? keep_text(a.ldap.*field, value) : query.error();
  };
}

std::string assign_ldap_tag_queries(Auth& a, Text, Text value) {
  const auto queries = parse_ldap_tag_queries(value);
  return queries ? keep_text(a.ldap.tag_queries, value) : queries.error();
}

Rows ldap_server_rows() {
  return {
      auth_row("auth_ldap.servers.$name", Unit::text, "",
               "An LDAP server, as host or host:port. If it does not answer, the next one is asked",
               assign_ldap_server),
      auth_row("auth_ldap.port", Unit::none, "389", "The port of the LDAP servers",
               [](Auth& a, Text, Text value) { return keep(a.ldap.port, parse_port(value)); }),
      auth_row("auth_ldap.use_ssl", Unit::flag, "false",
               "Whether to use LDAPS, whose usual port is 636",
               [](Auth& a, Text, Text value) { return keep(a.ldap.use_ssl, parse_bool(value)); }),
      auth_row(
          "auth_ldap.use_starttls", Unit::flag, "false", "Whether to use StartTLS",
          [](Auth& a, Text, Text value) { return keep(a.ldap.use_starttls, parse_bool(value)); }),
      auth_row(
          "auth_ldap.ssl_options.$name", Unit::text, "",
          "TLS for LDAP. $name is cacertfile, certfile, keyfile, password, verify, depth or sni",
          assign_ldap_tls),
      auth_row("auth_ldap.ssl_options.$name.$item", Unit::text, "",
               "An allowed TLS version for LDAP. $name must be versions", assign_ldap_tls),
      auth_row("auth_ldap.timeout", Unit::milliseconds, "5000",
               "How long a decision may take, for all servers together. Keep it below "
               "handshake_timeout, so that the next back end can still be asked",
               [](Auth& a, Text, Text value) { return keep_duration(a.ldap.timeout, value); }),
      auth_row(
          "auth_ldap.idle_timeout", Unit::milliseconds, "60000",
          "A connection that has been idle for this long is not used again, because a firewall may "
          "have dropped it",
          [](Auth& a, Text, Text value) { return keep_duration(a.ldap.idle_timeout, value, 0); }),
      auth_row(
          "auth_ldap.connection_pool_size", Unit::none, "16",
          "The number of LDAP requests that may run at once, up to 256",
          [](Auth& a, Text, Text value) { return keep_count(a.ldap.pool_size, value, 1, 256); }),
  };
}

Rows ldap_user_rows() {
  return {
      auth_row("auth_ldap.user_dn_pattern", Unit::text, "${username}",
               "Turns a user name into the user's DN, or into the value of dn_lookup_attribute",
               ldap_text_into(&LdapSettings::user_dn_pattern)),
      auth_row("auth_ldap.user_bind_pattern", Unit::text, "",
               "Turns a user name into the name to bind with, if that is not the DN",
               ldap_text_into(&LdapSettings::user_bind_pattern)),
      auth_row("auth_ldap.dn_lookup_attribute", Unit::text, "",
               "If it is set, a user's DN is found by a search for this attribute",
               ldap_text_into(&LdapSettings::dn_lookup_attribute)),
      auth_row("auth_ldap.dn_lookup_base", Unit::text, "",
               "The DN below which users are searched for",
               ldap_text_into(&LdapSettings::dn_lookup_base)),
      auth_row("auth_ldap.dn_lookup_bind", Unit::text, "as_user",
               "Who searches for a user's DN: as_user or anon",
               ldap_bind_into(&LdapSettings::dn_lookup_bind)),
      auth_row("auth_ldap.dn_lookup_bind.$name", Unit::text, "",
               "An account that searches for a user's DN. $name is user_dn or password",
               ldap_bind_into(&LdapSettings::dn_lookup_bind)),
  };
}

Rows ldap_query_rows() {
  return {
      auth_row("auth_ldap.other_bind", Unit::text, "as_user",
               "Who runs the queries: as_user or anon", ldap_bind_into(&LdapSettings::other_bind)),
      auth_row("auth_ldap.other_bind.$name", Unit::text, "",
               "An account that runs the queries. $name is user_dn or password",
               ldap_bind_into(&LdapSettings::other_bind)),
      auth_row("auth_ldap.group_lookup_base", Unit::text, "",
               "The DN below which nested groups are searched for. If it is not set, "
               "dn_lookup_base is used",
               ldap_text_into(&LdapSettings::group_lookup_base)),
      auth_row("auth_ldap.queries.vhost_access", Unit::text, "{constant, true}",
               "The query that checks access to virtual hosts",
               ldap_query_into(&LdapSettings::vhost_query)),
      auth_row("auth_ldap.queries.resource_access", Unit::text, "{constant, true}",
               "The query that checks access to queues and exchanges",
               ldap_query_into(&LdapSettings::resource_query)),
      auth_row("auth_ldap.queries.topic_access", Unit::text, "{constant, true}",
               "The query that checks the routing keys of topic exchanges",
               ldap_query_into(&LdapSettings::topic_query)),
      auth_row("auth_ldap.queries.tags", Unit::text, "[]",
               "A list of tags, each with the query that grants it", assign_ldap_tag_queries),
  };
}

}  // namespace

Rows ldap_backend_rows() {
  Rows all;
  for (const Rows& rows : {ldap_server_rows(), ldap_user_rows(), ldap_query_rows()})
    all.insert(all.end(), rows.begin(), rows.end());
  return all;
}

}  // namespace warren::config::tables
