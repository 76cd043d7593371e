/** The node's step of a volume resize: it grows the mounted volume, then records the new size in the claim. */

import { rethrowInvariant } from '../../../base/assert.js'
import { asCheck, type TimerPurpose } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { PersistentVolume, Pod } from '../../api/types/core-v1.js'
import { claimNames } from '../../api/volumes/claim-users.js'
import type { Client } from '../../client/client.js'
import type { EventRecorder } from '../../client/events.js'
import { readWhenSettling } from '../../client/poll.js'
import { persistentVolumeClaims, persistentVolumes, pods as podsResource } from '../../client/resources.js'
import type { KubeletConfig } from './config.js'
import { bytesOf } from './pod-resources.js'
import { podReference } from './pod-state.js'

interface ResizeParts {
  readonly client: Client
  readonly recorder: EventRecorder
  readonly config: KubeletConfig
}

const pending = 'FileSystemResizePending'

/** The purpose of the loops that call completeResize(): they have work while a claim of the node's pods asks for more than it has. */
export function whileResizing(
  { context, client }: { readonly context: Context; readonly client: Client },
  pods: () => readonly Pod[],
): TimerPurpose {
  let isResizing = false
  const wantsMore = async (name: string, namespace = ''): Promise<boolean> => {
    const { spec, status } = (await client.get(persistentVolumeClaims, name, { namespace }).catch(rethrowInvariant)) ?? {}
    return status?.phase === 'Bound' && bytesOf(spec?.resources?.requests?.['storage']) > bytesOf(status.capacity?.['storage'])
  }
  // A new pod can bring a claim that was enlarged earlier.
  for (const resource of [persistentVolumeClaims, podsResource])
    readWhenSettling(context, resource, async () => {
      const claims = pods().flatMap((pod) => claimNames(pod).map((name) => wantsMore(name, pod.metadata.namespace)))
      isResizing = (await Promise.all(claims)).includes(true)
    })
  return asCheck('resizing a volume', () => isResizing)
}

/**
 * Calls `grow` if a resize is due, and reports its outcome in an event. With the trigger 'resizer', an external resizer must have left the
 * rest to the node. With 'capacity', the claim must ask for more than it has, and the PersistentVolume must have been enlarged.
 */
export async function completeResize(
  { client, recorder, config }: ResizeParts,
  pod: Pod,
  persistent: PersistentVolume,
  trigger: 'resizer' | 'capacity',
  grow: (bytes: number) => Promise<unknown>,
): Promise<void> {
  const { name = '', namespace = '' } = persistent.spec?.claimRef ?? {}
  const claim = await client.get(persistentVolumeClaims, name, { namespace })
  const { conditions = [], capacity } = claim.status ?? {}
  const exceedsClaim = (size: string | undefined) => bytesOf(size) > bytesOf(capacity?.['storage'])
  const isDue =
    trigger === 'resizer' ? conditions.some(({ type }) => type === pending) : exceedsClaim(claim.spec?.resources?.requests?.['storage'])
  if (!isDue) return
  const storage = (await client.get(persistentVolumes, persistent.metadata.name)).spec?.capacity?.['storage']
  if (trigger === 'capacity' && !exceedsClaim(storage)) return
  const step = (outcome: string) => `MountVolume.NodeExpandVolume ${outcome} for volume "${persistent.metadata.name}"`
  await grow(bytesOf(storage)).catch((error: unknown) => {
    recorder.event(podReference(pod), 'Warning', 'VolumeResizeFailed', `${step('failed')} : ${messageOf(error)}`)
    throw error
  })
  const status = {
    capacity: { storage },
    conditions: conditions.filter(({ type }) => type !== pending && type !== 'Resizing'),
    allocatedResourceStatuses: { storage: null },
  }
  const patch = { metadata: { resourceVersion: claim.metadata.resourceVersion }, status }
  await client.patch(persistentVolumeClaims, name, 'merge', patch, { namespace, subresource: 'status' })
  const message = `${step('succeeded')} ${config.node}`
  for (const about of [podReference(pod), claim]) recorder.event(about, 'Normal', 'FileSystemResizeSuccessful', message)
}
