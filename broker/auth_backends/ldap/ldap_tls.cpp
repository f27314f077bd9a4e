#include "broker/auth_backends/ldap/ldap_tls.h"

#include <ldap.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <cerrno>
#include <cstddef>

#include "broker/auth_backends/refusal.h"
#include "broker/tls/context.h"
#include "broker/tls/handles.h"

namespace warren::auth_backends {

namespace {

SSL* ssl_of_layer(const Sockbuf_IO_Desc* layer) {
  return static_cast<SSL*>(layer->sbiod_pvt);
}

// A socket with a timeout is interrupted by any signal, even with SA_RESTART.
template <typename Call>
bool call_openssl(const SSL* ssl, Call call) {
  while (true) {
    ERR_clear_error();
    errno = 0;
    if (call() == 1) return true;
    if (errno != EINTR || SSL_want_nothing(ssl)) return false;
  }
}

template <auto transfer>
ber_slen_t transfer_in_layer(Sockbuf_IO_Desc* layer, void* bytes, ber_len_t size) {
  SSL* ssl = ssl_of_layer(layer);
  std::size_t count = 0;
  if (call_openssl(ssl, [&] { return transfer(ssl, bytes, size, &count); }))
    return static_cast<ber_slen_t>(count);
  ERR_clear_error();
  errno = ECONNABORTED;  // after a timeout's EAGAIN, the library would try again
  return -1;
}

int set_up_layer(Sockbuf_IO_Desc* layer, void* ssl) {
  layer->sbiod_pvt = ssl;
  return SSL_up_ref(ssl_of_layer(layer)) == 1 ? 0 : -1;
}

int remove_layer(Sockbuf_IO_Desc* layer) {
  SSL_free(ssl_of_layer(layer));
  return 0;
}

int control_layer(Sockbuf_IO_Desc* layer, int option, void* argument) {
  if (option == LBER_SB_OPT_DATA_READY && SSL_has_pending(ssl_of_layer(layer)) == 1) return 1;
  return LBER_SBIOD_CTRL_NEXT(layer, option, argument);
}

std::string ldap_handshake_problem(const SSL* ssl) {
  const long result = SSL_get_verify_result(ssl);
  if (result != X509_V_OK && SSL_get_verify_mode(ssl) != SSL_VERIFY_NONE)
    return X509_verify_cert_error_string(result);
  if (ERR_peek_error() != 0) return tls::take_error();
  return errno == EAGAIN ? "the server has not answered in time" : "the server has disconnected";
}

}  // namespace

Result<void> add_tls_layer(ldap& handle, const tls::ClientOptions& options,
                           const std::string& host) {
  static Sockbuf_IO layer{set_up_layer,
                          remove_layer,
                          control_layer,
                          transfer_in_layer<SSL_read_ex>,
                          transfer_in_layer<SSL_write_ex>,
                          nullptr};
  const Result<tls::Ssl> owner = tls::make_client_ssl(options, host);
  if (!owner) return std::unexpected(owner.error());
  SSL* ssl = owner->get();
  int socket = -1;
  Sockbuf* stream = nullptr;
  ldap_get_option(&handle, LDAP_OPT_DESC, &socket);
  ldap_get_option(&handle, LDAP_OPT_SOCKBUF, static_cast<void*>(&stream));
  if (SSL_set_fd(ssl, socket) != 1 || !call_openssl(ssl, [ssl] { return SSL_connect(ssl); }))
    return refusal("{}", ldap_handshake_problem(ssl));
  if (ber_sockbuf_add_io(stream, &layer, LBER_SBIOD_LEVEL_TRANSPORT, ssl) != 0)
    return refusal("out of memory");
  return {};
}

}  // namespace warren::auth_backends
