// StreamAdmin: creates and deletes streams and super streams, one request at a time. A call returns
// its error if that is known at once, and then has no effect. Otherwise it sends the response
// later. Owned by the session; lives on its reactor.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "broker/protocols/stream_protocol/connection_context.h"
#include "broker/service/callback_guard.h"

namespace warren::stream_protocol {

class StreamAdmin {
 public:
  explicit StreamAdmin(ConnectionContext& context) : context_(context) {}

  // These REQUIRE: !is_busy().
  Result<void> run(const Create& command);
  Result<void> run(const Delete& command);
  Result<void> run(const CreateSuperStream& command);
  Result<void> run(const DeleteSuperStream& command);

  bool is_busy() const { return is_busy_; }
  // The request that is under way gets no response.
  void cancel() { guard_.cut(); }

 private:
  Result<void> may_manage(const std::string& super_stream, std::span<const std::string> partitions);
  void begin(Key key, std::uint32_t correlation);
  void define(catalog::Command command);
  void delete_stream(const catalog::QueueInfo& stream);
  void on_deleted(const std::string& stream, const Result<std::uint64_t>& result);
  void finish(Code code, std::string_view reason = {});

  ConnectionContext& context_;
  bool is_busy_ = false;
  // The rest belongs to the request that is under way.
  Key key_{};
  std::uint32_t correlation_ = 0;
  std::string super_stream_;
  std::size_t undecided_deletions_ = 0;
  std::optional<Error> deletion_error_;
  std::vector<std::string> deleted_;
  service::CallbackGuard guard_;
};

}  // namespace warren::stream_protocol
