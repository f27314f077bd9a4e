#include "broker/protocols/amqp10/jms/client_id_claim.h"

#include <fmt/format.h>
#include <utility>
#include "broker/amqp10_codec/writer.h"

namespace warren::amqp10 {

namespace {

// A claim fails if this node's catalog was out of date, or if another client was faster.
constexpr int most_client_id_claims = 3;

// Qpid JMS throws InvalidClientIDException only if the error has this info.
std::string invalid_container_id_info() {
  std::string encoded;
  Writer writer(encoded);
  const auto map = writer.begin_map();
  writer.symbol("invalid-field").symbol("container-id");
  writer.end(map);
  return encoded;
}

}  // namespace

bool is_generated_client_id(std::string_view id) {
  constexpr std::string_view form = "ID:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx:";
  constexpr std::string_view hex_digits = "0123456789abcdef";
  if (id.size() <= form.size()) return false;
  for (std::size_t i = 0; i < form.size(); ++i)
    if (form[i] == 'x' ? !hex_digits.contains(id[i]) : id[i] != form[i]) return false;
  return id.find_first_not_of("0123456789", form.size()) == std::string_view::npos;
}

ClientIdClaim::ClientIdClaim(service::Client& client, std::string id, Claimed done)
    : context_(client.context()),
      key_(context_.groups(), this),
      id_{client.login().vhost(), std::move(id), {context_.session_id(), key_.value()}},
      done_(std::move(done)) {
  check_owner();
}

ClientIdClaim::~ClientIdClaim() {
  CHECK(guard_.is_cut(), "client id '{}' was not released", id_.name);
}

const catalog::ClientIdInfo* ClientIdClaim::current() const {
  return context_.catalog().client_ids().find({id_.vhost, id_.name});
}

// A direct reply without content asks whether its receiver exists.
void ClientIdClaim::check_owner() {
  const catalog::ClientIdInfo* found = current();
  if (found == nullptr) return claim(std::nullopt);
  const catalog::ClientIdOwner owner = found->owner;
  context_.groups().reply({{owner.session, owner.key}, std::nullopt},
                          guard_.guard([this, owner](bool is_open) {
                            if (is_open) return refuse();
                            claim(owner);
                          }));
}

peers::ReplyStatus ClientIdClaim::on_reply(std::uint64_t, const queue::Content* content) {
  return content == nullptr ? peers::ReplyStatus::taken : peers::ReplyStatus::refused;
}

void ClientIdClaim::claim(std::optional<catalog::ClientIdOwner> replaced) {
  ++claims_;
  context_.definitions().define(catalog::ClaimClientId{id_, replaced},
                                guard_.guard(std::bind_front(&ClientIdClaim::on_outcome, this)));
}

void ClientIdClaim::on_outcome(const Result<catalog::Outcome>& outcome) {
  if (outcome && !outcome->error) return done_(queue::FencingEpoch(outcome->index.value));
  const Error& error = outcome ? *outcome->error : outcome.error();
  if (error.code != ReplyCode::resource_locked)
    return done_(connection_failure(
        condition::internal_error,
        fmt::format("client id '{}' could not be registered: {}", id_.name, error.text)));
  if (claims_ == most_client_id_claims) return refuse();
  check_owner();
}

void ClientIdClaim::refuse() {
  done_(std::unexpected(Failure{
      condition::invalid_field,
      fmt::format("client id '{}' is in use by another connection; close that one, or choose "
                  "another id",
                  id_.name),
      Failure::Scope::connection, invalid_container_id_info()}));
}

Checked<void> ClientIdClaim::check() const {
  const catalog::ClientIdInfo* found = current();
  if (found != nullptr && found->owner == id_.owner) return {};
  return connection_failure(
      condition::connection_forced,
      fmt::format("the connection lost client id '{}' while this node was unreachable", id_.name));
}

// Nothing waits for the catalog, because the next claim replaces an owner whose key is closed.
void ClientIdClaim::release() {
  if (guard_.is_cut()) return;
  guard_.cut();
  key_.close();
  if (claims_ > 0)
    context_.definitions().define(catalog::ReleaseClientId{id_},
                                  [](const Result<catalog::Outcome>&) {});
}

}  // namespace warren::amqp10
