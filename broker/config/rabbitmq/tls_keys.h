// Translates RabbitMQ's other ways to configure TLS listeners to the keys of tables/tls_rows.cpp.
// Pure: any thread.
#pragma once

#include <string>

#include "broker/config/entry.h"

namespace warren::config {

// Handles management.listener.*, CRL directories, and the forms of advanced.config.
Entries with_current_tls_keys(const Entries& written);

// `name` is SSL_… or MANAGEMENT_SSL_…, a variable of RabbitMQ's image up to version 3.8.
void translate_tls_variable(const std::string& name, Entry entry, Entries& out);

}  // namespace warren::config
