# A plan without faults, because the search chooses them. Its client places orders, and each that was confirmed must be there at the end.
name: orders
duration: 3s
stableFor: 1s
observe: 1s
clients:
  - {name: customer, model: set, command: [node, customer.mjs]}
