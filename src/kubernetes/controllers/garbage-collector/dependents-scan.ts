/**
 * Finds an owner's dependents by listing them from the API. The collector's graph is not enough for that: it is built from one watch per
 * resource, so it can show that an owner is being deleted before it shows all dependents. When the deletion should orphan them, a dependent
 * that was missed would be deleted with its owner.
 */
import { rethrowInvariant } from '../../../base/assert.js'
import { apiVersionOf } from '../../api/meta/object.js'
import type { Client } from '../../client/client.js'
import type { DiscoveredResource } from '../../client/discovery.js'
import { ignoreNotFound } from '../../client/status-error.js'
import type { Identity } from './graph.js'

export interface Scan {
  /** By the owner's UID. */
  readonly dependents: ReadonlyMap<string, readonly Identity[]>
  /** The errors of the resources that could not be listed. */
  readonly failures: readonly unknown[]
}

/**
 * Returns a function that scans one namespace, or the whole cluster for ''. A call never joins a scan that is already running, whose result
 * could be stale. All calls that arrive during one scan share the next.
 */
export function createScanner(client: Client, resources: () => readonly DiscoveredResource[]): (namespace: string) => Promise<Scan> {
  const running = new Map<string, Promise<Scan>>()
  const waiting = new Map<string, Promise<Scan>>()
  function start(namespace: string): Promise<Scan> {
    waiting.delete(namespace)
    const started = scan(client, resources(), namespace).finally(() => running.delete(namespace))
    running.set(namespace, started)
    return started
  }
  return (namespace) => {
    const next = waiting.get(namespace) ?? running.get(namespace)?.then(() => start(namespace))
    if (next) waiting.set(namespace, next)
    return next ?? start(namespace)
  }
}

async function scan(client: Client, resources: readonly DiscoveredResource[], namespace: string): Promise<Scan> {
  const dependents = new Map<string, Identity[]>()
  const failures: unknown[] = []
  const add = async (resource: DiscoveredResource): Promise<void> => {
    const list = await client.list(resource, { metadataOnly: true, ...(namespace ? { namespace } : {}) }).catch(ignoreNotFound)
    for (const { metadata } of list?.items ?? []) {
      const { name, namespace = '', uid = '', ownerReferences = [] } = metadata
      const identity = { apiVersion: apiVersionOf(resource), kind: resource.kind, name, namespace, uid }
      for (const owner of ownerReferences) {
        const known = dependents.get(owner.uid)
        if (known) known.push(identity)
        else dependents.set(owner.uid, [identity])
      }
    }
  }
  const inScope = resources.filter(({ namespaced }) => namespaced || namespace === '')
  await Promise.all(inScope.map((resource) => add(resource).catch((error: unknown) => failures.push(error))))
  for (const error of failures) rethrowInvariant(error)
  return { dependents, failures }
}
