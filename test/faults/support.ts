/** Manifests and shorthands for the chaos tests. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'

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

/** The run waits for its probe, and the probe for the action, so the action is inside the run on a machine of any speed. */
export async function runAround(cluster, action, { plan: more, ...options } = {}) {
  let acted: Promise<unknown> | undefined
  const server = createServer((_, response) => (acted ??= action()).then(() => response.end())).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const probe = {
    name: 'plant',
    phases: 'during',
    timeout: '5m',
    tolerance: 1,
    check: { type: 'http', url: `http://127.0.0.1:${server.address().port}` },
  }
  const steps = [{ fault: { type: 'slow', actors: 'scheduler', perMessageMs: 1 } }]
  const plan = { name: 'p', duration: '1ms', settle: '1ms', steps, probes: [probe], ...more }
  return cluster.chaos.run(plan, { workload: false, mayIdle: true, ...options }).result.finally(() => server.close())
}

/** The fault of a Chaos Mesh experiment, with units on its durations, as chaos.inject() takes it. */
export function meshFault(kind: string, spec: object): object {
  const withUnit = (name: string, value: unknown) =>
    typeof value === 'number' && ['delay', 'latency', 'jitter', 'timeOffset'].includes(name) ? `${value}ms` : value
  return JSON.parse(JSON.stringify(parsePlan(mesh(kind, spec)).steps[0].fault, withUnit))
}
