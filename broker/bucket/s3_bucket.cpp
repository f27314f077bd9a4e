#include "broker/bucket/s3_bucket.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <boost/url.hpp>
#include <pugixml.hpp>
#include <random>
#include <sstream>
#include <utility>

#include "broker/bucket/s3_errors.h"
#include "broker/config/host_name.h"
#include "storage/checksum/castagnoli.h"

namespace warren::bucket {

namespace {

namespace urls = boost::urls;

constexpr int max_s3_attempts = 6;
// After so long, only the first failure is retried.
constexpr std::chrono::seconds retry_period{10};
constexpr std::chrono::seconds stall_limit{20};
// An object of any size has this long, while its transfer does not stall.
constexpr std::chrono::minutes transfer_limit{30};
// 1,000 keys of 1,024 bytes, each of which may be encoded as three.
constexpr std::size_t max_xml_bytes = 8u << 20;
// A versioned bucket returns empty pages while it skips delete markers.
constexpr int max_empty_pages = 10'000;

std::string region_of(const config::S3Settings& settings) {
  return settings.region.empty() ? "us-east-1" : settings.region;
}

std::string query_value(std::string_view text) {
  return urls::encode(text, urls::unreserved_chars);
}

std::string crc32c_header(std::string_view bytes) {
  const std::uint32_t crc = storage::castagnoli_extend(0, bytes.data(), bytes.size());
  std::string big_endian;
  for (const int shift : {24, 16, 8, 0})
    big_endian += static_cast<char>(crc >> shift);
  return absl::Base64Escape(big_endian);
}

// It is only a checksum, so it is also allowed in FIPS mode.
std::string md5_header(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  std::size_t size = 0;
  EVP_Q_digest(nullptr, "MD5", "-fips", bytes.data(), bytes.size(), digest.data(), &size);
  return absl::Base64Escape(std::string(digest.begin(), digest.begin() + size));
}

http_client::Options client_options(const config::S3Settings& settings,
                                    const std::string& address) {
  const auto url = urls::parse_uri(address);
  const bool is_local = url && config::is_loopback_host(url->host_address());
  return {.tls = {.cacertfile = settings.cacertfile}, .use_proxy_variables = !is_local};
}

// Waits between half of `delay` and all of it. Returns false if it was stopped.
bool pause_with_jitter(Milliseconds delay, const std::stop_token& stop) {
  std::random_device random;
  std::mutex mutex;
  std::unique_lock lock(mutex);
  const Milliseconds jittered(
      std::uniform_int_distribution(delay.count() / 2, delay.count())(random));
  std::condition_variable_any().wait_for(lock, stop, jittered, [] { return false; });
  return !stop.stop_requested();
}

// Returns the objects below `root` that the listing was asked for, in order.
std::vector<ObjectInfo> objects_in(pugi::xml_node listing, const std::string& root,
                                   const std::string& prefix, const std::string& after) {
  const bool is_encoded = std::string_view(listing.child_value("EncodingType")) == "url";
  urls::encoding_opts form;
  form.space_as_plus = true;
  std::vector<ObjectInfo> objects;
  for (const pugi::xml_node object : listing.children("Contents")) {
    std::string key = object.child_value("Key");
    if (const auto encoded = urls::make_pct_string_view(key); is_encoded && encoded)
      key = encoded->decode(form);
    // Consoles create a key that ends with a slash to show a folder.
    if (key.starts_with(root + prefix) && key > root + after && !key.ends_with('/'))
      objects.push_back({key.substr(root.size()), object.child("Size").text().as_ullong()});
  }
  // SeaweedFS lists "a/b" before "a-b".
  std::ranges::sort(objects, {}, &ObjectInfo::name);
  return objects;
}

}  // namespace

std::string s3_bucket_address(const config::S3Settings& settings, const std::string& bucket) {
  if (const std::string& endpoint = settings.endpoint; !endpoint.empty())
    return endpoint + (endpoint.ends_with('/') ? "" : "/") + bucket;
  const std::string region = region_of(settings);
  const std::string host =
      fmt::format("s3.{}.amazonaws.com{}", region, region.starts_with("cn-") ? ".cn" : "");
  // AWS's wildcard certificate does not cover a name with dots.
  const bool is_label =
      bucket.size() <= 63 && !bucket.ends_with('-') &&
      bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == bucket.npos;
  return is_label ? fmt::format("https://{}.{}", bucket, host)
                  : fmt::format("https://{}/{}", host, bucket);
}

S3Bucket::S3Bucket(config::S3Settings settings, const std::string& bucket, std::string prefix,
                   Milliseconds first_retry_delay)
    : settings_(std::move(settings)),
      address_(s3_bucket_address(settings_, bucket)),
      prefix_(std::move(prefix)),
      first_retry_delay_(first_retry_delay),
      needs_md5_(address_.starts_with("http:")) {}

std::string S3Bucket::object_url(const std::string& name) const {
  return address_ + "/" +
         urls::encode(prefix_ + name, urls::unreserved_chars + urls::grammar::lut_chars('/'));
}

std::unexpected<Error> S3Bucket::unexpected_answer() const {
  return fail(ReplyCode::resource_error,
              address_ +
                  ": the answer is not one of S3: check that s3.endpoint is the S3 API of the "
                  "server, and not its web console");
}

Result<http_client::Response> S3Bucket::send(http_client::Request request, const Call& call) const {
  if (!call.client) call.client.emplace(client_options(settings_, address_));
  const bool is_object = !request.url.contains('?') && request.method == "GET";
  request.max_response_bytes = is_object ? max_object_bytes : max_xml_bytes;
  request.stall_timeout = stall_limit;
  if (is_object || request.method == "PUT") request.timeout = transfer_limit;
  // The signature covers the body's checksum, which costs much less than its SHA-256.
  request.headers.emplace_back("x-amz-content-sha256", "UNSIGNED-PAYLOAD");
  const auto attempt_with = [&](const Credentials& credentials) {
    http_client::Request signed_request = request;
    signed_request.signing = {region_of(settings_), "s3", credentials.access_key_id,
                              credentials.secret_access_key};
    if (!credentials.session_token.empty())
      signed_request.headers.emplace_back("x-amz-security-token", credentials.session_token);
    call.expect(request.timeout);
    http_client::Outcome outcome = call.client->send(signed_request, call.stop);
    call.expect({});
    return outcome;
  };
  const Deadline last_retry = Deadline::clock::now() + retry_period;
  for (int attempt = 1;; ++attempt) {
    const Result<Credentials> credentials = read_credentials(settings_);
    // A file that is rewritten in place is incomplete for a moment.
    std::optional<S3Failure> failure = S3Failure{credentials ? Error() : credentials.error(), true};
    if (credentials) {
      http_client::Outcome outcome = attempt_with(*credentials);
      failure = s3_failure_of(outcome, is_object, *credentials);
      if (!failure) return *std::move(outcome);
      failure->error.text.insert(0, address_ + ": ");
      if (failure->error.code == ReplyCode::access_refused)
        failure->is_transient = read_credentials(settings_) != credentials;
    }
    const bool is_last =
        attempt == max_s3_attempts || (attempt > 1 && Deadline::clock::now() > last_retry);
    if (!failure->is_transient || is_last ||
        !pause_with_jitter(first_retry_delay_ * (1 << (attempt - 1)), call.stop))
      return std::unexpected(std::move(failure->error));
  }
}

Result<void> S3Bucket::put(const std::string& name, std::string_view bytes, const Call& call) {
  constexpr const char* crc_name = "x-amz-checksum-crc32c";
  const std::string crc = crc32c_header(bytes);
  http_client::Request request{"PUT", object_url(name), {{crc_name, crc}}, bytes};
  if (needs_md5_) request.headers.emplace_back("Content-MD5", md5_header(bytes));
  const auto response = send(std::move(request), call);
  if (!response) return std::unexpected(response.error());
  if (response->body.contains('<')) return unexpected_answer();
  if (response->header(crc_name) == crc) needs_md5_ = false;
  return {};
}

Result<std::string> S3Bucket::get(const std::string& name, const Call& call) {
  auto response = send({"GET", object_url(name)}, call);
  if (!response) return std::unexpected(response.error());
  return std::move(response->body);
}

Result<Page> S3Bucket::list(const std::string& prefix, const std::string& after, const Call& call) {
  std::string token;
  for (int pages = 0; pages < max_empty_pages; ++pages) {
    // In alphabetical order, because libcurl 7.88 signs the query as it is.
    std::string url = address_ + "/?";
    if (!token.empty()) url += fmt::format("continuation-token={}&", query_value(token));
    url += fmt::format("encoding-type=url&list-type=2&max-keys={}&prefix={}", max_names_per_request,
                       query_value(prefix_ + prefix));
    // Garage returns nothing if the start precedes the prefix.
    if (token.empty() && after > prefix) url += "&start-after=" + query_value(prefix_ + after);
    const auto response = send({"GET", url}, call);
    if (!response) return std::unexpected(response.error());
    pugi::xml_document document;
    const bool is_xml = document.load_buffer(response->body.data(), response->body.size());
    const pugi::xml_node listing = document.child("ListBucketResult");
    if (!is_xml || !listing.child("IsTruncated")) break;
    Page page{objects_in(listing, prefix_, prefix, after),
              !listing.child("IsTruncated").text().as_bool()};
    if (page.is_last || !page.objects.empty()) return page;
    const std::string previous = std::exchange(token, listing.child_value("NextContinuationToken"));
    if (token.empty() || token == previous) break;
  }
  return unexpected_answer();
}

Result<void> S3Bucket::remove(const std::vector<std::string>& names, const Call& call) {
  pugi::xml_document document;
  pugi::xml_node deletion = document.append_child("Delete");
  deletion.append_attribute("xmlns") = "http://s3.amazonaws.com/doc/2006-03-01/";
  for (const std::string& name : names)
    deletion.append_child("Object").append_child("Key").text() = (prefix_ + name).c_str();
  deletion.append_child("Quiet").text() = true;
  std::ostringstream body;
  document.save(body, "", pugi::format_raw);
  // This request needs a checksum, and MD5 is the only one that all servers accept.
  const auto response =
      send({"POST",
            address_ + "/?delete=",
            {{"Content-MD5", md5_header(body.view())}, {"Content-Type", "application/xml"}},
            body.view()},
           call);
  if (!response) return std::unexpected(response.error());
  if (!document.load_buffer(response->body.data(), response->body.size()) ||
      !document.child("DeleteResult"))
    return unexpected_answer();
  return {};
}

}  // namespace warren::bucket
