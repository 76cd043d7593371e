/** The keys that a reset leaves as they are, because they describe processes that it does not control. */
import { joinedLabel, transportAnnotation } from '../../../../kubernetes/api/meta/joined-nodes.js'
import { joinObjectKeys } from '../../join-objects.js'
import { decode, prefixes, type Snapshot } from '../keyspace.js'
import type { Unstructured } from '../kinds.js'

const controlPlaneLeases = /^\/registry\/leases\/kube-system\/(kube-scheduler$|kube-controller-manager$|troupe-|apiserver-)/
const apiServerAddresses = /^\/registry\/(endpointslices|services\/endpoints)\/default\/kubernetes$/

/** True for `troupe join` and for upstream's kubelet. False for built-in nodes and for Node objects that a test made up. */
export function isJoined(node: Unstructured | undefined): boolean {
  const { labels = {}, annotations = {}, managedFields = [] } = node?.metadata ?? {}
  return joinedLabel in labels || (!(transportAnnotation in annotations) && managedFields.some(({ manager }) => manager === 'kubelet'))
}

/** Covers heartbeats, the API servers' addresses, and which nodes have joined. */
export function liveKeys(saved: Snapshot, current: Snapshot): (key: string) => boolean {
  const keys = new Set<string>()
  let hasJoined = false
  for (const key of new Set([...saved.keys(), ...current.keys()].filter((one) => one.startsWith(prefixes.nodes)))) {
    const name = key.slice(prefixes.nodes.length)
    if (saved.has(key)) keys.add(prefixes.nodeLeases + name)
    if (!isJoined(decode(current.get(key) ?? saved.get(key)))) continue
    const before = decode(saved.get(key))
    const now = decode(current.get(key))
    hasJoined = true
    keys.add(prefixes.nodeLeases + name).add(prefixes.csiNodes + name)
    if (before?.metadata.uid !== now?.metadata.uid) keys.add(key)
  }
  // Joined nodes need these permissions and settings, which the first token created.
  if (hasJoined) for (const key of joinObjectKeys()) if (current.has(key)) keys.add(key)
  return (key) => keys.has(key) || controlPlaneLeases.test(key) || apiServerAddresses.test(key)
}
