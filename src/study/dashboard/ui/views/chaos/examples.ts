/** Plans to start from, by title. */
export const examples: Readonly<Record<string, string>> = {
  'Kill the leader, then the API server': `name: control-plane-crashes
duration: 12s
steps:
  - name: kill-leader
    at: 2s
    fault:
      type: kill
      actors: store-*
      pick: leader
  - name: slow-store
    at: 4s
    for: 3s
    fault:
      type: slow
      actors: store-*
      perMessageMs: 5
  - name: kill-apiserver
    at: 9s
    fault:
      type: kill
      actors: apiserver
`,
  'Lose the quorum': `name: quorum-lost
duration: 10s
steps:
  - name: pause-two
    at: 3s
    for: 3s
    fault:
      type: pause
      actors: store-*
      pick: 2
`,
  'Kill random controllers': `name: controller-crashes
duration: 12s
seed: 7
steps:
  - name: kill-one
    at: 1s
    every: 2s
    fault:
      type: kill
      actors: controller
      pick: one
probes:
  - name: api-ready
    check:
      type: object
      path: /readyz
`,
}
