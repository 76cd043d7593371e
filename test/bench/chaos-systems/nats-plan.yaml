name: nats
duration: 10s
clients:
  - { name: messages, model: set, command: [node, nats-client.mjs] }
