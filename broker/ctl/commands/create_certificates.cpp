#include "broker/ctl/commands/create_certificates.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <set>

#include "broker/config/values.h"
#include "broker/ctl/progress.h"
#include "broker/tls/authority.h"
#include "broker/tls/material.h"

namespace warren::ctl {

namespace {

// Apple's systems refuse a server certificate that is valid for more than 825 days.
constexpr int default_certificate_days = 820;
constexpr int max_certificate_days = 3650, authority_days = 2 * max_certificate_days;
constexpr std::size_t max_common_name = 64;  // RFC 5280

constexpr char tls_settings_text[] = R"(# Between nodes
cluster.tls = only
cluster.tls.cacertfile = {0}/node-ca.pem
cluster.tls.certfile = {0}/node.pem
cluster.tls.keyfile = {0}/node.key

# AMQPS. To close the plain port, set listeners.tcp = none.
listeners.ssl.default = 5671
ssl_options.cacertfile = {0}/client-ca.pem
ssl_options.certfile = {0}/server.pem
ssl_options.keyfile = {0}/server.key
ssl_options.verify = verify_peer
ssl_options.fail_if_no_peer_cert = false

# HTTPS. To close the plain port, set management.tcp.port = none.
management.tcp.port = 15672
management.ssl.port = 15671
management.ssl.certfile = {0}/server.pem
management.ssl.keyfile = {0}/server.key
)";

// A running node may read the file at any time, so it is replaced in one step.
Result<void> replace_file(const std::filesystem::path& path, const std::string& text) {
  std::error_code error;
  std::filesystem::create_directories(path.parent_path(), error);
  std::string draft = path.string() + ".XXXXXX";
  const int file = ::mkstemp(draft.data());  // with mode 0600
  const bool written = file >= 0 && (path.extension() == ".key" || ::fchmod(file, 0644) == 0) &&
                       ::write(file, text.data(), text.size()) == std::ssize(text) &&
                       ::fsync(file) == 0 && std::rename(draft.c_str(), path.c_str()) == 0;
  const std::string reason = error ? error.message() : std::strerror(errno);
  if (file >= 0) ::close(file);
  if (written) return {};
  if (file >= 0) ::unlink(draft.c_str());
  return fail(ReplyCode::internal_error, fmt::format("cannot write {}: {}", path.string(), reason));
}

// "host1,10.0.0.1" is one node with two names.
std::vector<std::string> names_of_host(const std::string& argument) {
  std::vector<std::string> names;
  for (const std::string_view name : config::split(argument, ','))
    names.emplace_back(name);
  return names;
}

std::string folder_of_host(const std::string& argument) {
  const std::string first = argument.substr(0, argument.find(','));
  return first.starts_with('*') ? "wildcard" + first.substr(1) : first;
}

// Collects all files first, so that an invalid request writes none.
class CertificateFolder {
 public:
  CertificateFolder(std::filesystem::path path, int days) : path_(std::move(path)), days_(days) {}

  Result<void> open_authorities() {
    if (auto opened = open("ca/node-ca", "Warren node CA", node_ca_); !opened) return opened;
    return open("ca/client-ca", "Warren client CA", client_ca_);
  }

  Result<void> add_host(const std::string& argument, const std::optional<std::string>& installed) {
    std::vector<std::string> names = names_of_host(argument);
    const std::string folder = folder_of_host(argument);
    const std::string name = names.front().substr(0, max_common_name);
    if (auto issued = issue(folder + "/node", node_ca_, {tls::Purpose::node, name, names, days_});
        !issued)
      return issued;
    files_.emplace_back(folder + "/node-ca.pem", node_ca_.certificate);
    files_.emplace_back(folder + "/client-ca.pem", client_ca_.certificate);
    const auto here = std::filesystem::absolute(path_ / folder).lexically_normal();
    files_.emplace_back(folder + "/tls.conf",
                        fmt::format(tls_settings_text, installed.value_or(here.string())));
    for (const char* loopback : {"localhost", "127.0.0.1", "::1"})
      if (std::ranges::count(names, loopback) == 0) names.emplace_back(loopback);
    return issue(folder + "/server", client_ca_, {tls::Purpose::server, name, names, days_});
  }

  Result<void> add_client(const std::string& name) {
    files_.emplace_back("clients/ca.pem", client_ca_.certificate);
    return issue("clients/" + name, client_ca_, {tls::Purpose::client, name, {}, days_});
  }

  Result<void> write() const {
    for (const auto& [name, text] : files_)
      if (auto written = replace_file(path_ / name, text); !written) return written;
    return {};
  }

 private:
  // An existing CA is never replaced, even if half of it is missing.
  Result<void> open(const std::string& stem, const std::string& name, tls::PemPair& authority) {
    const tls::Files files{.certfile = path_ / (stem + ".pem"), .keyfile = path_ / (stem + ".key")};
    if (!std::filesystem::exists(files.certfile) && !std::filesystem::exists(files.keyfile)) {
      const auto created = tls::create_authority(name, authority_days);
      if (created) authority = *created;
      return add_pair(stem, created);
    }
    const auto found = tls::read_material(files);
    if (!found) return std::unexpected(found.error());
    if (!found->chain.front().is_valid_at(std::time(nullptr) + days_ * std::int64_t{86'400}))
      return fail(ReplyCode::internal_error,
                  files.certfile +
                      ": the CA would expire before the certificates. Lower --days, or create new "
                      "CAs in another --directory");
    authority = {found->chain_pem, found->key_pem};
    return {};
  }

  Result<void> issue(const std::string& stem, const tls::PemPair& authority,
                     const tls::CertificateRequest& request) {
    return add_pair(stem, tls::issue_certificate(authority, request));
  }

  Result<void> add_pair(const std::string& stem, const Result<tls::PemPair>& pair) {
    if (!pair) return std::unexpected(pair.error());
    files_.emplace_back(stem + ".key", pair->key);
    files_.emplace_back(stem + ".pem", pair->certificate);
    return {};
  }

  const std::filesystem::path path_;
  const int days_;
  tls::PemPair node_ca_, client_ca_;
  std::vector<std::pair<std::string, std::string>> files_;  // names and contents, the CAs first
};

std::string certificate_usage_problem(const Options& options) {
  const auto client = options.value("--client");
  if (options.arguments.empty() && !client)
    return "create_certificates takes the host of each node, or --client NAME";
  if (client && (client->empty() || client->contains('/') || *client == "ca"))
    return "--client takes a user name that contains no '/' and is not 'ca'";
  if (const std::int64_t days = options.number("--days", 1);
      days < 1 || days > max_certificate_days)
    return fmt::format("--days takes a number from 1 to {}", max_certificate_days);
  std::set<std::string> folders{"ca", "clients"};
  for (const std::string& argument : options.arguments) {
    const std::vector<std::string> names = names_of_host(argument);
    if (names.empty() || !std::ranges::all_of(names, tls::is_certificate_host))
      return fmt::format("'{}' is not a host name or an IP address: omit 'name@' and the port",
                         argument);
    if (!folders.insert(folder_of_host(argument)).second)
      return fmt::format("the folder '{}' would be used twice: put another name of that host first",
                         folder_of_host(argument));
  }
  return {};
}

std::string describe_certificate_folder(const Options& options, const std::filesystem::path& path,
                                        const std::string& client) {
  std::string text =
      fmt::format("{}: the two CAs. Keep this folder secret; you need it for renewals\n",
                  (path / "ca").string());
  for (const std::string& host : options.arguments)
    text += fmt::format("{}: the files for that node, with its settings in tls.conf\n",
                        (path / folder_of_host(host)).string());
  return text + fmt::format("{0}: ca.pem for all clients; {1}.pem and {1}.key for the user '{1}'",
                            (path / "clients").string(), client);
}

int create_certificates(const Options& options) {
  if (const std::string problem = certificate_usage_problem(options); !problem.empty())
    return report_usage(problem);
  const std::string path = options.value("--directory").value_or("certificates");
  const std::string client = options.value("--client").value_or("client");
  CertificateFolder folder(path,
                           static_cast<int>(options.number("--days", default_certificate_days)));
  Result<void> result = folder.open_authorities();
  for (const std::string& host : options.arguments)
    if (result) result = folder.add_host(host, options.value("--install-directory"));
  if (result) result = folder.add_client(client);
  if (result) result = folder.write();
  if (!result) return report(options, exit_software, result.error().text);
  return tell(options, options.quiet ? "" : describe_certificate_folder(options, path, client),
              {{"directory", path}});
}

constexpr Command authority_table[] = {
    {"create_certificates",
     Help("Creates private CAs, certificates and the settings for TLS", "host1 host2 host3",
          "Nodes and clients get separate CAs. Give the host of each node, with any further names "
          "of that node after commas. CAs that already exist in the directory are used again, so "
          "the command also renews certificates, and issues them for new nodes and clients."),
     "[--directory FOLDER] [--install-directory FOLDER] [--client NAME] [--days N] [HOST...]", 0,
     any_number, create_certificates},
};

}  // namespace

std::span<const Command> authority_commands() {
  return authority_table;
}

}  // namespace warren::ctl
