/**
 * Static pods: pods defined by manifest files, each shown in the API by a mirror pod. The API server defaults and validates the
 * manifest when the mirror pod is created. From then on the pod runs under the manifest's hash as its uid, so editing or deleting
 * the mirror pod does not affect it.
 */

import { rethrowInvariant } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import { pods } from '../../client/resources.js'
import { isAlreadyExists } from '../../client/status-error.js'
import { nodeReference } from './node-status.js'
import type { KubeletParts } from './parts.js'
import type { PodManager } from './pod-manager.js'
import { isStaticPod } from './pod-state.js'

/** One file. `hash` covers the pod and the node's name. */
export type Manifest = { readonly file: string } & ({ readonly pod: Pod; readonly hash: string } | { readonly error: string })

/** The port: reads a manifest, or all in a directory. */
export type ReadManifests = (path: string, node: string) => Promise<readonly Manifest[]>

export interface StaticPods {
  /** Reads the manifests, and makes the running pods and the mirror pods match them. */
  synchronize(apiPods: () => readonly Pod[]): Promise<void>
  /** Whether each manifest that was last read has a mirror pod, and there is no other. */
  areMirrored(apiPods: readonly Pod[]): boolean
  /** Handles a mirror pod that was added or updated. */
  observe(mirror: Pod): void
  has(uid: string): boolean
  mirrorOf(uid: string): Pod | undefined
}

interface Entry {
  readonly file: string
  readonly pod: Pod
  mirror?: Pod
}

const hashOf = ({ metadata }: Pod): string => metadata.annotations?.['kubernetes.io/config.mirror'] ?? ''

export function createStaticPods(parts: KubeletParts, manager: PodManager, read: ReadManifests | undefined): StaticPods {
  const { config, client } = parts
  const entries = new Map<string, Entry>()
  const reported = new Map<string, string>()
  function report(file: string, problem: string): void {
    if (reported.get(file) === problem) return
    reported.set(file, problem)
    parts.recorder.event(nodeReference(config), 'Warning', 'InvalidStaticPod', `Cannot run the static pod in ${file}: ${problem}`)
  }
  async function load(): Promise<void> {
    const manifests = config.staticPodPath && read ? await read(config.staticPodPath, config.node) : []
    for (const [hash, { file }] of entries) {
      // A file that is half written or mistyped leaves its pod running.
      if (manifests.some((each) => ('hash' in each ? each.hash === hash : each.file === file))) continue
      entries.delete(hash)
      manager.terminate(hash)
    }
    for (const each of manifests) {
      if ('error' in each) report(each.file, each.error)
      else if (!entries.has(each.hash) && !manager.workers.has(each.hash)) entries.set(each.hash, { file: each.file, pod: each.pod })
    }
  }
  async function publish(hash: string, entry: Entry): Promise<void> {
    try {
      const mirror = mirrorPod(entry.pod, hash, parts.node())
      const holder = manager.find(mirror.metadata.namespace ?? '', mirror.metadata.name)
      if (!holder || holder.uid === hash) observe(await client.create(pods, mirror))
      else if (!holder.state.ending) report(entry.file, `another pod is named ${mirror.metadata.name}`)
    } catch (error) {
      rethrowInvariant(error)
      if (!isAlreadyExists(error) || !entry.mirror) report(entry.file, messageOf(error))
    }
  }
  function observe(mirror: Pod): void {
    const uid = hashOf(mirror)
    const entry = entries.get(uid)
    if (!entry || mirror.metadata.deletionTimestamp) return
    entry.mirror = mirror
    manager.update({ ...mirror, metadata: { ...mirror.metadata, uid }, spec: manager.workers.get(uid)?.state.pod.spec ?? mirror.spec })
  }
  return {
    observe,
    has: (uid) => entries.has(uid),
    mirrorOf: (uid) => entries.get(uid)?.mirror,
    areMirrored(apiPods) {
      const mirrors = apiPods.filter(isStaticPod)
      return mirrors.length === entries.size && mirrors.every((one) => entries.has(hashOf(one)) && !one.metadata.deletionTimestamp)
    },
    async synchronize(apiPods) {
      await load()
      const unpublished = new Map(entries)
      for (const mirror of apiPods().filter(isStaticPod)) {
        const { name, namespace = '', uid = '', deletionTimestamp } = mirror.metadata
        const hash = hashOf(mirror)
        if (!deletionTimestamp && unpublished.delete(hash)) {
          if (!manager.workers.has(hash)) observe(mirror)
        } else if (deletionTimestamp || !manager.workers.has(hash))
          await client.delete(pods, name, { namespace, gracePeriodSeconds: 0, preconditions: { uid } })
      }
      for (const [hash, entry] of unpublished) await publish(hash, entry)
    },
  }
}

function mirrorPod({ metadata, spec = { containers: [] } }: Pod, hash: string, { metadata: node }: Node): Pod {
  const source = { 'kubernetes.io/config.source': 'file', 'kubernetes.io/config.hash': hash, 'kubernetes.io/config.mirror': hash }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `${metadata.name}-${node.name}`,
      namespace: metadata.namespace || 'default',
      labels: metadata.labels ?? {},
      annotations: { ...metadata.annotations, ...source },
      ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name: node.name, uid: node.uid ?? '', controller: true }],
    },
    spec: { ...spec, nodeName: node.name, tolerations: [...(spec.tolerations ?? []), { operator: 'Exists', effect: 'NoExecute' }] },
  }
}
