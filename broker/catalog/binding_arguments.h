// BindingArguments: the arguments of a binding, packed into one allocation because every MQTT
// subscription has some. Routing does not read them. An immutable value.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "broker/catalog/commands/command.h"

namespace warren::catalog {

class BindingArguments {
 public:
  BindingArguments() = default;
  BindingArguments(const Arguments& arguments, std::string_view encoded_fields);
  BindingArguments(const BindingArguments& other) { store(other.packed()); }
  BindingArguments(BindingArguments&&) = default;
  BindingArguments& operator=(const BindingArguments& other) {
    return *this = BindingArguments(other);
  }
  BindingArguments& operator=(BindingArguments&&) = default;
  ~BindingArguments() = default;

  // In the client's order.
  Arguments parsed() const;
  // The value of the first argument with this name.
  std::optional<std::string_view> find(std::string_view name) const;
  // The fields of the AMQP table.
  std::string_view encoded() const;
  // Equal for equal arguments in any order.
  std::string_view identity() const;

 private:
  void store(std::string_view bytes);
  std::string_view packed() const;
  std::string_view ordered_fields() const;

  // The size of the rest, the identity, the encoded table, and then the fields in the client's
  // order unless they equal the identity. Null if there are no arguments.
  std::unique_ptr<char[]> data_;
};

}  // namespace warren::catalog
