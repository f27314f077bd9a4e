// Decides with which credentials an MQTT client logs in, and to which vhost. Pure: any thread.
// Source: RabbitMQ 4.2's MQTT plugin.
#pragma once

#include "broker/auth/credentials.h"
#include "broker/catalog/parameter_book.h"
#include "broker/protocols/mqtt/codec/packets.h"
#include "broker/protocols/mqtt/settings.h"

namespace warren::mqtt {

// The result has the vhost, but no client id. Errors: bad_user_name_or_password;
// client_identifier_not_valid, the client's certificate names another id.
Decoded<auth::Credentials> credentials_of(const Connect& connect, const net::ConnectionInfo& info,
                                          const Settings& settings,
                                          const catalog::ParameterBook& parameters);

}  // namespace warren::mqtt
