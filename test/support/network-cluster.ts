/** Shorthands for the cluster tests of networking. */
import { once } from 'node:events'
import { until } from './cluster.js'
import { run, startKubectl } from './kubectl.js'

export const fromHost = (port) =>
  fetch(`http://127.0.0.1:${port}`, { headers: { connection: 'close' } }).then((response) => response.text())

export const pod = (name, container, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: name } },
  spec: { containers: [{ name, ...container }], ...spec },
})

export const nodePortService = (name, ...ports) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { type: 'NodePort', selector: { app: name }, ports },
})

export const denyIngress = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'deny' },
  spec: { podSelector: {} },
}

export const readinessProbe = { httpGet: { port: 80 }, periodSeconds: 1, timeoutSeconds: 20 }

export function userOf({ kubeconfigPath: kubeconfig }) {
  // An older kubectl can read a WebSocket's first, empty message before it has set up its streams.
  const earlyMessage = /^E.* Unknown stream id 1, discarding message\n/m
  /** Everything that kubectl prints, whether or not it fails. */
  const kubectl = (args, input?) =>
    run(args, { kubeconfig, input }).then(({ stdout, stderr }) => (stdout + stderr.replace(earlyMessage, '')).trim())
  return {
    kubectl: (line, ...more) => kubectl([...line.split(' '), ...more]),
    create: (...items) => kubectl(['create', '--validate=false', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items })),
    async portForward(name, port) {
      const child = startKubectl(['port-forward', name, `:${port}`], { kubeconfig })
      const [line] = await once(child.stdout, 'data')
      return fromHost(/:(\d+) ->/.exec(line)[1]).finally(() => child.kill())
    },
  }
}

/** Asserts that the result comes to match the pattern. */
export async function eventually(t, read, pattern, message) {
  let last = ''
  await until(message, async () => pattern.test((last = await read().catch(String))), 60_000).catch(() => {})
  t.match(last, pattern, message)
}
