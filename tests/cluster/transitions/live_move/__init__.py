"""A migration from a RabbitMQ that is in use. `scenarios` says what a seed does, and `migration`
plays that, with the clients in `applications` and the faults in `broker_faults`."""
