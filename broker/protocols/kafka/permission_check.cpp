#include "broker/protocols/kafka/permission_check.h"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace warren::kafka {

namespace {

// Keeps further requests of the connection from starting.
struct PermissionWaits final : ConnectionPart {
  explicit PermissionWaits(ConnectionContext&) {}
  bool is_busy() const override { return count > 0; }

  std::size_t count = 0;
};

struct WaitingPermissionCheck {
  std::vector<std::string> names;  // which the permissions point to
  std::vector<Permission> permissions;
  Verdicts verdicts;
  std::function<void(const Verdicts&)> then;
};

Result<void> check_one_permission(const ConnectionContext& context, const Permission& permission) {
  service::Login& login = context.client.login();
  if (permission.right == Right::any)
    return login.permissions().check_any(context.catalog(), permission.resource, permission.name);
  const auth::Access access = permission.right == Right::configure ? auth::Access::configure
                              : permission.right == Right::write   ? auth::Access::write
                                                                   : auth::Access::read;
  return login.may(access, permission.resource, permission.name);
}

// Continues after the verdicts that are there. Returns false if the next one must be awaited. After
// an outage it does not wait again, because each wait could last until the authorizer's timeout.
bool add_permission_verdicts(const ConnectionContext& context,
                             std::span<const Permission> permissions, Verdicts& verdicts) {
  bool has_met_outage = false;
  for (const Permission& permission : permissions.subspan(verdicts.size())) {
    const std::optional<Result<void>> result =
        context.client.login().attempt([&] { return check_one_permission(context, permission); });
    if (!result && !has_met_outage) return false;
    if (result && result->has_value()) {
      verdicts.push_back(Verdict::allowed);
    } else if (!result || service::is_due_to_outage(result->error())) {
      verdicts.push_back(Verdict::unavailable);
      has_met_outage = true;
    } else {
      verdicts.push_back(Verdict::denied);
    }
  }
  return true;
}

void await_permission_verdicts(ConnectionContext& context,
                               const std::shared_ptr<WaitingPermissionCheck>& check) {
  context.client.login().when_decided(context.callbacks.guard([&context, check] {
    if (!add_permission_verdicts(context, check->permissions, check->verdicts))
      return await_permission_verdicts(context, check);
    --context.part<PermissionWaits>().count;
    context.client.work_budget().touch();
    check->then(check->verdicts);
  }));
}

}  // namespace

void check_permissions(ConnectionContext& context, std::span<const Permission> permissions,
                       std::function<void(const Verdicts&)> then) {
  Verdicts verdicts;
  verdicts.reserve(permissions.size());
  if (add_permission_verdicts(context, permissions, verdicts)) return then(verdicts);
  const auto check = std::make_shared<WaitingPermissionCheck>();
  check->names.reserve(permissions.size());
  for (const Permission& permission : permissions) {
    if (check->names.empty() || check->names.back() != permission.name)
      check->names.emplace_back(permission.name);
    check->permissions.push_back({permission.right, check->names.back(), permission.resource});
  }
  check->verdicts = std::move(verdicts);
  check->then = std::move(then);
  ++context.part<PermissionWaits>().count;
  await_permission_verdicts(context, check);
}

}  // namespace warren::kafka
