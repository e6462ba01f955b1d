"""Benchmarks Squorum against NATS JetStream and RabbitMQ. Uses only the standard library."""
