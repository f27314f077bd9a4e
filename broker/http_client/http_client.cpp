#include "broker/http_client/http_client.h"

#include <curl/curl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <memory>
#include <system_error>

#include "broker/base/check.h"
#include "broker/http_client/tls_setup.h"

namespace warren::http_client {

namespace {

using Kind = Failure::Kind;

constexpr std::size_t max_head_bytes = 64 << 10;  // identity providers send long cookies
constexpr long transfer_buffer_bytes = 128 << 10;
constexpr long stall_bytes_per_second = 1024;
// Bounds the delay of a stop if libcurl got no descriptors for its wakeup.
constexpr int max_poll_ms = 1000;

struct FreeCurl {
  void operator()(CURL* easy) const { curl_easy_cleanup(easy); }
  void operator()(CURLU* url) const { curl_url_cleanup(url); }
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};
using CurlList = std::unique_ptr<curl_slist, FreeCurl>;
using CurlUrl = std::unique_ptr<CURLU, FreeCurl>;

void append(CurlList& list, const std::string& line) {
  list.reset(curl_slist_append(list.release(), line.c_str()));
  CHECK(list != nullptr, "libcurl is out of memory");
}

std::unexpected<Failure> failed(Kind kind, std::string text) {
  return std::unexpected(Failure{kind, std::move(text)});
}

std::string in_lower_case(std::string text) {
  for (char& letter : text)
    letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
  return text;
}

std::string part_of(const CurlUrl& url, CURLUPart part) {
  char* text = nullptr;
  if (curl_url_get(url.get(), part, &text, CURLU_DEFAULT_PORT) != CURLUE_OK) return {};
  std::string copy = text;
  curl_free(text);
  return copy;
}

// An IPv6 address has no brackets.
std::string host_of(const CurlUrl& url) {
  const std::string host = part_of(url, CURLUPART_HOST);
  return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

bool breaks_a_line(std::string_view text) {
  return text.find_first_of(std::string_view("\r\n\0", 3)) != std::string_view::npos;
}

// Returns the parsed URL.
std::expected<CurlUrl, Failure> validate(const Request& request) {
  for (const auto& [name, value] : request.headers)
    if (value.empty() || breaks_a_line(name) || breaks_a_line(value))
      return failed(Kind::invalid,
                    fmt::format("the header {:?} is empty or has a line break", name));
  if (request.signing) {
    const AwsSigning& signing = *request.signing;
    if (breaks_a_line(signing.region + signing.service + signing.access_key_id))
      return failed(Kind::invalid, "the region or the id of the access key has a line break");
  }
  CurlUrl url(curl_url());
  CHECK(url != nullptr, "libcurl is out of memory");
  const CURLUcode code = breaks_a_line(request.url)
                             ? CURLUE_MALFORMED_INPUT
                             : curl_url_set(url.get(), CURLUPART_URL, request.url.c_str(),
                                            CURLU_PATH_AS_IS | CURLU_DISALLOW_USER);
  if (code != CURLUE_OK)
    return failed(Kind::invalid, fmt::format("invalid URL: {}", curl_url_strerror(code)));
  const std::string scheme = part_of(url, CURLUPART_SCHEME);
  if (scheme != "http" && scheme != "https")
    return failed(Kind::invalid, "the URL must begin with http:// or https://");
  return url;
}

// One request and its response. libcurl's callbacks point to it.
class Transfer {
 public:
  Transfer(const Request& request, CurlUrl url, const Options& options)
      : request_(request), url_(std::move(url)), tls_(options.tls, host_of(url_)) {
    CHECK(easy_ != nullptr, "libcurl is out of memory");
    set(CURLOPT_CURLU, url_.get());
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_ERRORBUFFER, error_text_.data());
    set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    if (!options.use_proxy_variables) set(CURLOPT_PROXY, "");
    set_addresses();
    set_message();
    set_signing();
    set_limits();
  }
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  Outcome run(CURLM* multi, const std::stop_token& stop) {
    if (!tls_.attach(easy_.get()))
      return failed(Kind::invalid, "libcurl does not use OpenSSL: install the package libcurl4");
    const std::stop_callback wake(stop, [multi] { curl_multi_wakeup(multi); });
    CURLMcode code = curl_multi_add_handle(multi, easy_.get());
    int running = 1;
    while (code == CURLM_OK && running > 0 && !stop.stop_requested()) {
      code = curl_multi_perform(multi, &running);
      if (code == CURLM_OK && running > 0)
        code = curl_multi_poll(multi, nullptr, 0, max_poll_ms, nullptr);
    }
    int remaining = 0;
    const CURLMsg* message = curl_multi_info_read(multi, &remaining);
    const auto result = message != nullptr ? std::optional(message->data.result) : std::nullopt;
    curl_multi_remove_handle(multi, easy_.get());
    if (code != CURLM_OK) return failed(Kind::transfer, curl_multi_strerror(code));
    if (!result) return failed(Kind::cancelled, "cancelled");
    if (*result != CURLE_OK) return failure_of(*result);
    return take_response();
  }

 private:
  template <typename Value>
  void set(CURLoption option, Value value) {
    curl_easy_setopt(easy_.get(), option, value);
  }

  template <typename Value>
  Value info(CURLINFO what) const {
    Value value = 0;
    curl_easy_getinfo(easy_.get(), what, &value);
    return value;
  }

  void set_addresses() {
    set(CURLOPT_QUICK_EXIT, 1L);  // otherwise a timeout or a stop would wait for getaddrinfo()
    if (request_.addresses.empty()) return;
    append(addresses_, fmt::format("*:{}:[{}]", part_of(url_, CURLUPART_PORT),
                                   fmt::join(request_.addresses, "],[")));
    set(CURLOPT_RESOLVE, addresses_.get());
  }

  // None of libcurl's own headers is removed, because version 7.88 would sign the removal.
  void set_message() {
    bool has_type = false;
    for (const auto& [name, value] : request_.headers) {
      append(headers_, fmt::format("{}: {}", name, value));
      has_type = has_type || in_lower_case(name) == "content-type";
    }
    if (request_.method == "POST" || request_.method == "PUT") {
      if (!has_type) append(headers_, "Content-Type: application/octet-stream");
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request_.body.size()));
      set(CURLOPT_POSTFIELDS, request_.body.empty() ? "" : request_.body.data());
      set(CURLOPT_EXPECT_100_TIMEOUT_MS, 0L);  // waiting for "100 Continue" costs a round trip
      set(CURLOPT_UPLOAD_BUFFERSIZE, transfer_buffer_bytes);
    }
    if (request_.method == "HEAD") set(CURLOPT_NOBODY, 1L);
    set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
    set(CURLOPT_USERAGENT, "Warren");
    set(CURLOPT_HTTPHEADER, headers_.get());
  }

  void set_signing() {
    if (!request_.signing) return;
    const AwsSigning& signing = *request_.signing;
    set(CURLOPT_AWS_SIGV4, fmt::format("aws:amz:{}:{}", signing.region, signing.service).c_str());
    set(CURLOPT_USERNAME, signing.access_key_id.c_str());
    set(CURLOPT_PASSWORD, signing.secret_access_key.c_str());
  }

  void set_limits() {
    const auto at_least_one = [](Milliseconds limit) {  // libcurl takes zero to mean no limit
      return std::max<long>(1, limit.count());
    };
    set(CURLOPT_TIMEOUT_MS, at_least_one(request_.timeout));
    set(CURLOPT_CONNECTTIMEOUT_MS, at_least_one(request_.connect_timeout));
    if (request_.stall_timeout > Milliseconds::zero()) {
      const long seconds = std::chrono::ceil<std::chrono::seconds>(request_.stall_timeout).count();
      set(CURLOPT_LOW_SPEED_LIMIT, stall_bytes_per_second);
      set(CURLOPT_LOW_SPEED_TIME, seconds);
    }
    set(CURLOPT_BUFFERSIZE, transfer_buffer_bytes);
    set(CURLOPT_HEADERFUNCTION, &Transfer::count_head);
    set(CURLOPT_HEADERDATA, this);
    set(CURLOPT_WRITEFUNCTION, &Transfer::receive_body);
    set(CURLOPT_WRITEDATA, this);
  }

  static std::size_t count_head(char*, std::size_t, std::size_t size, void* self) {
    Transfer& transfer = *static_cast<Transfer*>(self);
    transfer.head_bytes_ += size;
    return transfer.head_bytes_ <= max_head_bytes ? size : CURL_WRITEFUNC_ERROR;
  }

  static std::size_t receive_body(char* bytes, std::size_t, std::size_t size, void* self) {
    Transfer& transfer = *static_cast<Transfer*>(self);
    const auto announced = transfer.info<curl_off_t>(CURLINFO_CONTENT_LENGTH_DOWNLOAD_T);
    const auto total = static_cast<std::size_t>(std::max<curl_off_t>(announced, 0));
    if (std::max(total, transfer.body_.size() + size) > transfer.request_.max_response_bytes)
      return CURL_WRITEFUNC_ERROR;
    if (transfer.body_.empty()) transfer.body_.reserve(total);
    transfer.body_.append(bytes, size);
    return size;
  }

  Response take_response() {
    Response response{
        static_cast<unsigned>(info<long>(CURLINFO_RESPONSE_CODE)), {}, std::move(body_)};
    curl_header* header = nullptr;
    while ((header = curl_easy_nextheader(easy_.get(), CURLH_HEADER, -1, header)) != nullptr)
      response.headers.emplace_back(in_lower_case(header->name), header->value);
    return response;
  }

  // libcurl's texts about a proxy may contain its password, so they are not used.
  std::unexpected<Failure> failure_of(CURLcode code) const {
    const std::string text = error_text_[0] != '\0' ? error_text_.data() : curl_easy_strerror(code);
    if (tls_.error()) return failed(Kind::invalid, "TLS handshake failed: " + *tls_.error());
    switch (code) {
      case CURLE_COULDNT_RESOLVE_HOST:
        return failed(Kind::resolve, "cannot resolve its name");
      case CURLE_COULDNT_RESOLVE_PROXY:
        return failed(Kind::resolve, "cannot resolve the proxy: check http_proxy and https_proxy");
      case CURLE_COULDNT_CONNECT: {
        const auto number = static_cast<int>(info<long>(CURLINFO_OS_ERRNO));
        return failed(Kind::connect,
                      number != 0 ? std::system_category().message(number) : "cannot connect");
      }
      case CURLE_PEER_FAILED_VERIFICATION:
      case CURLE_SSL_CONNECT_ERROR:
      case CURLE_SSL_CLIENTCERT:
        return failed(Kind::tls, "TLS handshake failed: " + handshake_problem(code, text));
      case CURLE_OPERATION_TIMEDOUT:
        return failed(Kind::timeout, "timed out");
      case CURLE_WRITE_ERROR:
        if (head_bytes_ > max_head_bytes)
          return failed(
              Kind::too_large,
              fmt::format("the response exceeds the header limit of {} bytes", max_head_bytes));
        return failed(Kind::too_large,
                      fmt::format("the response exceeds the body limit of {} bytes",
                                  request_.max_response_bytes));
      default:
        return failed(Kind::transfer, text);
    }
  }

  // In the words of tls::Session.
  std::string handshake_problem(CURLcode code, const std::string& text) const {
    if (text.contains("wrong version number")) return "the peer does not use TLS on this port";
    const long result = info<long>(CURLINFO_SSL_VERIFYRESULT);
    if (code != CURLE_PEER_FAILED_VERIFICATION || result <= X509_V_ERR_UNSPECIFIED) return text;
    const bool unknown_issuer = result >= X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT &&
                                result <= X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE;
    return fmt::format("certificate verify failed: {}{}", X509_verify_cert_error_string(result),
                       unknown_issuer ? " (its root CA must be in cacertfile)" : "");
  }

  const Request& request_;
  const CurlUrl url_;
  TlsSetup tls_;
  CurlList headers_, addresses_;
  std::array<char, CURL_ERROR_SIZE> error_text_{};
  std::size_t head_bytes_ = 0;
  std::string body_;
  const std::unique_ptr<CURL, FreeCurl> easy_{curl_easy_init()};  // last: it points to the others
};

CURLM* make_multi() {
  // Never cleaned up, because threads may use libcurl during exit.
  static const CURLcode started = curl_global_init(CURL_GLOBAL_DEFAULT);
  CHECK(started == CURLE_OK, "libcurl cannot start: {}", curl_easy_strerror(started));
  CURLM* multi = curl_multi_init();
  CHECK(multi != nullptr, "libcurl is out of memory");
  return multi;
}

}  // namespace

std::optional<std::string_view> Response::header(std::string_view name) const {
  const auto found = std::ranges::find(headers, name, &Headers::value_type::first);
  if (found == headers.end()) return std::nullopt;
  return found->second;
}

Client::Client(Options options) : options_(std::move(options)), multi_(make_multi()) {}

Client::~Client() {
  curl_multi_cleanup(multi_);
}

Outcome Client::send(const Request& request, const std::stop_token& stop) {
  std::expected<CurlUrl, Failure> url = validate(request);
  if (!url) return std::unexpected(std::move(url.error()));
  return Transfer(request, *std::move(url), options_).run(multi_, stop);
}

}  // namespace warren::http_client
