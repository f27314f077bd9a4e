// RequestHandler: a target inside the broker that answers each message sent to it: the management
// node or the transaction coordinator. Its link does the framing and the flow control. Owned by
// that link; lives on its reactor.
#pragma once

#include <string>
#include <string_view>
#include "broker/amqp10_codec/performatives.h"
#include "broker/base/ids.h"
#include "broker/net/connection_info.h"
#include "broker/protocols/amqp10/failure.h"

namespace warren::service {
class Client;
}

namespace warren::amqp10 {

class RequestHandler {
 public:
  // Each request gets one of these calls, possibly from inside on_request(). Each may call
  // close(). The handler is destroyed later, and the next request comes later too.
  class Responder {
   public:
    virtual ~Responder() = default;
    // Accepts the request, and sends this message on the paired link.
    virtual void respond(std::string encoded) = 0;
    // Answers with an outcome only.
    virtual void settle(const DeliveryState& outcome) = 0;
    // Also allowed between requests.
    virtual void fail(const Failure& failure) = 0;
  };
  // The references are valid until close() returns.
  struct Context {
    service::Client& client;
    ChannelNumber channel;  // reserved for a service::Channel of the handler
    const net::ConnectionInfo& connection;
    Responder& responder;
  };

  virtual ~RequestHandler() = default;
  // `message` holds all sections, is not validated, and is valid during the call.
  virtual void on_request(std::string_view message) = 0;
  // The link has ended. Called once; the responder must not be used afterwards.
  virtual void close() = 0;
};

}  // namespace warren::amqp10
