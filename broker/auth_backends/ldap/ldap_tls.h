// Runs an LDAP connection over the node's own TLS. That of OpenLDAP's library differs between
// distributions, and lacks options that the other back ends have. Any thread but a reactor's.
#pragma once

#include <string>

#include "broker/base/result.h"
#include "broker/tls/client_options.h"

struct ldap;

namespace warren::auth_backends {

// Makes the handshake, within the timeouts of the handle's blocking socket. After an error, the
// handle must not be used for requests.
Result<void> add_tls_layer(ldap& handle, const tls::ClientOptions& options,
                           const std::string& host);

}  // namespace warren::auth_backends
