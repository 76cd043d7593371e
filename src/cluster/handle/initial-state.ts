/** The state that reset() returns to by default. It must include what controllers add to a new cluster, or every reset would undo that. */
import { nodeTtlAnnotation } from '../../api/meta/controller-defaults.js'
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

/** Waits for the default objects of the system namespaces, and for the nodes to be schedulable. */
export function readInitialState(bootstrap: Bootstrap, signal: AbortSignal): Promise<Snapshot> {
  return readUntil(bootstrap, 5, signal, (snapshot, nodes) => {
    const inEveryNamespace = (resource: string, name: string) =>
      ['default', 'kube-system', 'kube-public', 'kube-node-lease'].every((namespace) =>
        snapshot.has(`/registry/${resource}/${namespace}/${name}`),
      )
    return {
      'serviceaccount-controller': inEveryNamespace('serviceaccounts', 'default'),
      'cloud-addon': nodes.every(({ spec }) => spec.providerID),
      'node-lifecycle-controller': nodes.every(
        ({ spec }) => !spec.taints?.some(({ key }: { key: string }) => key === 'node.kubernetes.io/not-ready'),
      ),
      ...Object.fromEntries(bootstrap.nodes.map((name) => [`kubelet-${name}`, snapshot.has(`/registry/csinodes/${name}`)])),
    }
  })
}

/** Adds the nodes' TTL annotation, which in a large cluster comes too late to hold up the start. */
export async function completeInitialState(bootstrap: Bootstrap, initial: Snapshot, signal: AbortSignal): Promise<void> {
  const ttlOf = (node: Unstructured | undefined): string | undefined => node?.metadata.annotations?.[nodeTtlAnnotation]
  const keys = bootstrap.nodes.map((name) => prefixes.nodes + name)
  if (bootstrap.actors.length === 0 || keys.every((key) => ttlOf(decode(initial.get(key))))) return
  const later = await readUntil(bootstrap, 50, signal, (_, nodes) => ({ 'ttl-controller': nodes.every(ttlOf) }))
  for (const key of keys) {
    const item = initial.get(key)
    const [saved, ttl] = [decode(item), ttlOf(decode(later.get(key)))]
    if (!item || !saved || !ttl) continue
    saved.metadata.annotations = { ...saved.metadata.annotations, [nodeTtlAnnotation]: ttl }
    initial.set(key, { ...item, value: encode(saved) })
  }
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
