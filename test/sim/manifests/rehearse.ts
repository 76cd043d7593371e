/** Small manifests, and a check of them on this thread. */
import { setMaxListeners } from 'node:events'
import { readFileSync } from 'node:fs'
import { parseManifestText } from '../../../src/client/manifest-text.js'
import { nextTurn } from '../../../src/kernel/thread/platform.js'
import { runManifestCheck } from '../../../src/sim/manifests/check.js'
import { executeRun } from '../../../src/sim/run.js'

setMaxListeners(0)

export const fixture = (name: string): string =>
  readFileSync(new URL(`../../../../test/sim/manifests/fixtures/${name}.yaml`, import.meta.url), 'utf8')

/** A fixture's repair removes the lines that end in `#-`, and enables those that start with `#+`. */
export const repaired = (text: string): string => text.replace(/.*#-\n/g, '').replaceAll('#+ ', '')

const read = (input, file) =>
  parseManifestText(typeof input === 'string' ? input : input.map((one) => JSON.stringify(one)).join('\n---\n'), file)

export async function rehearse(input, { upgradeTo = undefined, ...options } = {}) {
  const result = await runManifestCheck({
    manifests: read(input, 'app.yaml'),
    upgradeTo: upgradeTo && read(upgradeTo, 'next.yaml'),
    seeds: 1,
    concurrency: 1,
    execute: (spec) => executeRun(structuredClone(spec), { turn: nextTurn }),
    ...options,
  })
  const [found, noted] = [result.findings, result.notes].map((all) => all.map(({ rule, object }) => `${rule} ${object.name}`).sort())
  return { ...result, found: result.outcome === 'inconclusive' ? result.notChecked : found, noted }
}

export const zone = 'topology.kubernetes.io/zone'
export const host = 'kubernetes.io/hostname'
const selector = (app) => ({ matchLabels: { app } })
export const object = (apiVersion, kind, name, rest = {}, metadata = {}) => ({ apiVersion, kind, metadata: { name, ...metadata }, ...rest })

export function workload(
  name,
  { kind = 'Deployment', pod = {}, container = {}, annotations = {}, metadata = {}, app = name, ...spec } = {},
) {
  const containers = [{ name: 'c', image: 'example.com/app:1', ...container }]
  const isJob = kind === 'Job'
  const template = { metadata: { labels: { app }, annotations }, spec: { containers, ...(isJob && { restartPolicy: 'Never' }), ...pod } }
  return object(
    isJob ? 'batch/v1' : 'apps/v1',
    kind,
    name,
    { spec: { ...(!isJob && { selector: selector(app) }), template, ...spec } },
    metadata,
  )
}

export const service = (name, spec = {}) =>
  object('v1', 'Service', name, { spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec } })
export const budget = (name, spec = { maxUnavailable: 1 }, app = name) =>
  object('policy/v1', 'PodDisruptionBudget', name, { spec: { selector: selector(app), ...spec } })
export const node = (name, inZone, rest = {}) => object('v1', 'Node', name, rest, { labels: { [zone]: inZone } })
export const autoscaler = (name, minReplicas, maxReplicas, target = name) =>
  object('autoscaling/v2', 'HorizontalPodAutoscaler', name, {
    spec: { minReplicas, maxReplicas, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: target } },
  })
export const requests = (cpu) => ({ resources: { requests: { cpu } } })
export const affinity = (type, app) => ({
  affinity: { [type]: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: host, labelSelector: selector(app) }] } },
})
export const spread = (app, topologyKey = zone) => ({
  topologySpreadConstraints: [
    { topologyKey, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', labelSelector: selector(app), matchLabelKeys: ['pod-template-hash'] },
  ],
})
