// The settings of the AMQP protocol.
#include "broker/config/tables/rows.h"

namespace warren::config::tables {

Rows amqp_rows() {
  return {
      {"heartbeat", Unit::seconds, &S::heartbeat_s,
       "The heartbeat timeout proposed to clients, which may choose another value. 0 proposes no "
       "heartbeats",
       0, 65535},
      {"frame_max", Unit::bytes, &S::frame_max,
       "The largest AMQP frame that either side may send. Larger frames do not improve performance",
       8192, 16777216},
      {"initial_frame_max", Unit::bytes, &S::initial_frame_max,
       "The largest AMQP frame before connection.tune-ok. It limits the memory that "
       "unauthenticated clients can use",
       4096, 131072},
      {"channel_max", Unit::none, &S::channel_max,
       "The maximum number of channels, or of AMQP 1.0 links, per connection", 1, 65535},
      {"session_max_per_connection", Unit::none, &S::session_max,
       "The maximum number of sessions per AMQP 1.0 connection", 1, 65535},
      {"link_max_per_session", Unit::none, &S::link_max,
       "The maximum number of links per AMQP 1.0 session", 1, 65535},
      {"max_message_size", Unit::bytes, &S::max_message_size,
       "The largest message body. A larger one is read and discarded, and the channel is closed "
       "with 406",
       1, 536870912},
      {"handshake_timeout", Unit::milliseconds, &S::handshake_timeout,
       "The time that a client has from its first byte until connection.open", 100, hour_ms},
      {"channel_operation_timeout", Unit::milliseconds, &S::channel_operation_timeout,
       "How long a synchronous AMQP method waits for a leader before it fails with 541", 100,
       hour_ms},
      {"publish.timeout_ms", Unit::milliseconds, &S::publish_timeout,
       "How long a published message may wait to be committed before it is nacked", 100, hour_ms},
      {"consumer_timeout", Unit::milliseconds, &S::consumer_timeout,
       "How long a consumer of a quorum queue may take to acknowledge a message. After that, the "
       "consumer is cancelled and its messages are requeued. 0 disables the timeout. An "
       "x-consumer-timeout on the consumer, the queue or a policy takes precedence, and applies to "
       "all queue types",
       0, 10 * 8766 * hour_ms},
      {"delivery_limit_counts_nacks", Unit::flag, &S::counts_nacks,
       "Whether a message that a consumer on this node requeues with a nack counts towards the "
       "delivery limit, as in RabbitMQ before 4.3. The policy key delivery-limit-counts-nacks and "
       "a vhost's default take precedence"},
      {"consumer_max_per_channel", Unit::none, &S::consumer_max,
       "The maximum number of consumers per channel. Exceeding it closes the connection with 530",
       1, 1000000},
      {"default_consumer_prefetch", Unit::none, &S::default_prefetch,
       "The prefetch count of consumers on a channel that has not sent basic.qos. 0 means no limit",
       0, 65535},
      {"warren.max_connections", Unit::none, &S::max_connections,
       "The maximum number of client connections to this node. Further connections are refused "
       "with 530. The limit is lowered if the open file limit (ulimit -Hn) is too small, because "
       "some files are reserved for the store, other nodes and the HTTP API",
       1, 1000000},
      {"product.name", Unit::text, &S::product,
       "The product name sent to clients in server-properties"},
      {"product.version", Unit::text, &S::product_version,
       "The version sent to clients in server-properties. If unset, it is Warren's version"},
      {"rabbitmq_version", Unit::text, &S::rabbitmq_version,
       "The RabbitMQ version that the HTTP API and AMQP 1.0 report. Some clients require a "
       "particular version"},
      {"warren.amqp10_refuse_silently", Unit::flag, &S::amqp10_refuse_silently,
       "Whether an AMQP 1.0 open is refused by closing the socket, as in RabbitMQ, instead of with "
       "the reason. If unset, it is true when product.name is RabbitMQ"},
      {"warren.amqp10_delay_attach_credit", Unit::flag, &S::amqp10_delay_attach_credit,
       "Whether credit that an AMQP 1.0 client grants with its attach waits for the next flow, for "
       "at most 20 ms. If unset, it is true when product.name is RabbitMQ"},
  };
}

}  // namespace warren::config::tables
