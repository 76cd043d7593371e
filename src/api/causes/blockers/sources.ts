/** The ConfigMaps, Secrets and keys that a pod lacks. Its kubelet reports only the first, and none before the pod is scheduled. */
import { conditionIs } from '../../meta/conditions.js'
import { rootCaConfigMap } from '../../meta/controller-defaults.js'
import type { ConfigMap, Container, KeyToPath, Pod, Volume } from '../../types/core-v1.js'
import { statusesOf } from './containers.js'
import { core, type Finding, listed, missing, type Rule } from './inquiry.js'

interface Reference {
  readonly name?: string | undefined
  readonly secretName?: string | undefined
  readonly optional?: boolean | undefined
  readonly key?: string
  readonly items?: readonly KeyToPath[] | undefined
}

interface Source {
  readonly kind: 'ConfigMap' | 'Secret'
  readonly name: string
  readonly keys: readonly string[]
}

export const missingSources: Rule<Pod> = async (inquiry, pod, { namespace }) => {
  const sources = sourcesOf(pod)
  const found: Finding[] = []
  for (const { kind, name } of new Map(sources.map((one) => [`${one.kind}/${one.name}`, one])).values()) {
    const object = { ...core(kind), namespace, name }
    const stored = await inquiry.get<ConfigMap>(object)
    if (stored === 'absent') found.push(missing(object))
    if (typeof stored !== 'object') continue
    const wanted = new Set(sources.flatMap((one) => (one.kind === kind && one.name === name ? one.keys : [])))
    const data = { ...stored.data, ...stored.binaryData }
    const lacking = [...wanted].filter((key) => !Object.hasOwn(data, key))
    if (lacking.length > 0) found.push({ object, reason: 'MissingKey', message: `has no key ${listed(lacking)}`, stuck: true })
  }
  return found
}

/** Only those that the kubelet has yet to read. It sets up no volume that is not mounted. */
function sourcesOf(pod: Pod): Source[] {
  const { initContainers = [], containers = [], volumes = [] } = pod.spec ?? {}
  const started = statusesOf(pod).flatMap(({ name, state }) => (state?.running || state?.terminated ? name : []))
  const waiting = [...initContainers, ...containers].filter(({ name }) => !started.includes(name))
  const hasVolumes = conditionIs(pod.status?.conditions, 'PodReadyToStartContainers', 'True')
  const mounts = hasVolumes ? [] : waiting.flatMap(({ volumeMounts = [] }) => volumeMounts.map(({ name }) => name))
  return [...volumes.filter(({ name }) => mounts.includes(name)).flatMap(volumeSources), ...waiting.flatMap(environmentSources)]
}

const volumeSources = (volume: Volume): Source[] =>
  [volume, ...(volume.projected?.sources ?? [])].flatMap(({ configMap, secret }) => required(configMap, secret))

const environmentSources = ({ env = [], envFrom = [] }: Container): Source[] => [
  ...envFrom.flatMap(({ configMapRef, secretRef }) => required(configMapRef, secretRef)),
  ...env.flatMap(({ valueFrom }) => required(valueFrom?.configMapKeyRef, valueFrom?.secretKeyRef)),
]

/** Admission gives nearly every pod the root CA, so that one is left to the kubelet to report. */
function required(configMap: Reference | undefined, secret: Reference | undefined): Source[] {
  const { secretName, name = secretName, optional, key, items = [] } = configMap ?? secret ?? {}
  if (!name || optional || name === rootCaConfigMap.name) return []
  return [{ kind: configMap ? 'ConfigMap' : 'Secret', name, keys: key ? [key] : items.map((item) => item.key) }]
}
