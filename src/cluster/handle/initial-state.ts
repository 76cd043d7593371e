/** The state that reset() returns to by default. It must include what controllers add to a new cluster, or every reset would undo that. */
import { type Clock, sleep } from '../../base/clock.js'
import { decode, encode, type Keyspace, prefixes, type Snapshot } from './keyspace.js'
import type { Unstructured } from './kinds.js'

export interface Bootstrap {
  readonly keyspace: Keyspace
  readonly clock: Clock
  /** The actors and nodes to wait for. None for a cluster that has run before. */
  readonly actors: readonly string[]
  readonly nodes: readonly string[]
}

const waitMsMax = 20_000
const ttlAnnotation = 'node.alpha.kubernetes.io/ttl'
const roles = '/registry/clusterroles/'

/** Waits for the default objects of the system namespaces, and for the nodes to be schedulable. */
export function readInitialState(bootstrap: Bootstrap, signal: AbortSignal): Promise<Snapshot> {
  return readUntil(bootstrap, 5, signal, (snapshot, nodes) => {
    const inEveryNamespace = (resource: string, name: string) =>
      ['default', 'kube-system', 'kube-public', 'kube-node-lease'].every((namespace) =>
        snapshot.has(`/registry/${resource}/${namespace}/${name}`),
      )
    return {
      'serviceaccount-controller': inEveryNamespace('serviceaccounts', 'default'),
      'root-ca-certificate-publisher-controller': inEveryNamespace('configmaps', 'kube-root-ca.crt'),
      'cloud-addon': nodes.every(({ spec }) => spec.providerID),
      'node-lifecycle-controller': nodes.every(
        ({ spec }) => !spec.taints?.some(({ key }: { key: string }) => key === 'node.kubernetes.io/not-ready'),
      ),
      ...Object.fromEntries(bootstrap.nodes.map((name) => [`kubelet-${name}`, snapshot.has(`/registry/csinodes/${name}`)])),
    }
  })
}

/** Adds the fields that come too late to hold up the start: the rules of aggregated roles, and the nodes' TTL annotation. */
export async function completeInitialState(bootstrap: Bootstrap, initial: Snapshot, signal: AbortSignal): Promise<void> {
  if (bootstrap.actors.length === 0) return
  const later = await readUntil(bootstrap, 50, signal, (snapshot, nodes) => {
    const admin = decode(snapshot.get(`${roles}admin`))
    return {
      // The rules of `view` reach `admin` last, by way of `edit`.
      'clusterrole-aggregation-controller':
        !admin || admin.rules?.some(({ resources }: { resources?: string[] }) => resources?.includes('pods/log')),
      'ttl-controller': nodes.every(({ metadata }) => metadata.annotations?.[ttlAnnotation]),
    }
  })
  const adopt = (key: string, fields: (saved: Unstructured, live: Unstructured) => object): void => {
    const item = initial.get(key)
    const [saved, live] = [decode(item), decode(later.get(key))]
    if (item && saved && live) initial.set(key, { ...item, value: encode({ ...saved, ...fields(saved, live) }) })
  }
  for (const name of ['view', 'edit', 'admin']) adopt(roles + name, (_, { rules }) => ({ rules }))
  for (const name of bootstrap.nodes)
    adopt(prefixes.nodes + name, ({ metadata }, live) => ({
      metadata: { ...metadata, annotations: { ...metadata.annotations, [ttlAnnotation]: live.metadata.annotations?.[ttlAnnotation] } },
    }))
}

/** `progress` says, by actor name, whether that actor has done its part. */
async function readUntil(
  { keyspace, clock, actors, nodes }: Bootstrap,
  pollMs: number,
  signal: AbortSignal,
  progress: (snapshot: Snapshot, nodes: readonly Unstructured[]) => Readonly<Record<string, boolean>>,
): Promise<Snapshot> {
  for (const began = clock.monotonic(); ; ) {
    const { snapshot } = await keyspace.read(signal)
    const done = progress(
      snapshot,
      nodes.flatMap((name) => decode(snapshot.get(prefixes.nodes + name)) ?? []),
    )
    const waitedMs = clock.monotonic() - began
    if (waitedMs > waitMsMax || actors.every((actor) => !(actor in done) || done[actor])) return snapshot
    await sleep(clock, pollMs + waitedMs / 4, signal)
  }
}
