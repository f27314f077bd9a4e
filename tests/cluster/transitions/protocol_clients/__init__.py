"""A client for each protocol. `publish(key, label, random)` sends a message with random properties
to amq.topic, and returns when it is confirmed. `read(queue, is_stream)` consumes up to the message
END, and describes everything that it received. MQTT clients read sessions instead of queues."""
