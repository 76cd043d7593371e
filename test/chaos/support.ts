/** Manifests and shorthands for the chaos tests. */

export const podSpec = { terminationGracePeriodSeconds: 1, containers: [{ name: 'app', image: 'nginx' }] }

export const pod = (name, metadata = {}, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, ...metadata },
  spec: { ...podSpec, ...spec },
})

export const workload = (kind, name, replicas, spec = {}) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { ...podSpec, ...spec } },
  },
})

export const mesh = (kind, spec, metadata = {}) => ({
  apiVersion: 'chaos-mesh.org/v1alpha1',
  kind,
  metadata: { name: 'x', ...metadata },
  spec,
})

/** Runs a plan, calls `action` once its first fault is active, and resolves with the result. */
export async function runWith(cluster, plan, action) {
  const run = cluster.chaos.run(plan, { workload: false })
  for await (const event of run) if (event.type === 'injected') break
  await action()
  return run.result
}
