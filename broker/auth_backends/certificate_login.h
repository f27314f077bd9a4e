// The SASL mechanism EXTERNAL, which takes the user name from the client's verified certificate.
// Pure: any thread. Source: RFC 4422, appendix A.
#pragma once

#include "broker/auth/sasl.h"
#include "broker/config/auth/auth_settings.h"

namespace warren::auth_backends {

// Without a certificate or the selected name, the user name is empty, which auth::Chain refuses.
auth::SaslMechanism external_mechanism(const config::CertificateLogin& settings);

}  // namespace warren::auth_backends
