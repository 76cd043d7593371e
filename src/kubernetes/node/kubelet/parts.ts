/** The services that all pods of a kubelet share. */

import type { Context } from '../../../kernel/context.js'
import type { Node, Pod, Service } from '../../api/types/core-v1.js'
import type { Client } from '../../client/client.js'
import type { EventRecorder } from '../../client/events.js'
import type { AddressPool } from '../network/ipam.js'
import type { Runtime, RuntimeInfo } from '../runtime/runtime.js'
import type { Attachments } from './attachments.js'
import type { KubeletConfig } from './config.js'
import type { CsiMounts } from './csi/mounts.js'
import type { DeviceManager } from './device-plugins/manager.js'
import type { PreparedClaims } from './dra/prepared-claims.js'
import type { HostPorts } from './host-ports.js'
import type { ObjectCache } from './object-cache.js'
import type { PodCertificates } from './pod-certificates.js'
import type { PodState, ResizeRefusal } from './pod-state.js'
import type { Prober } from './probes.js'
import type { RetainedLogs } from './retained-logs.js'
import type { TokenSource } from './tokens.js'
import type { Volumes } from './volumes.js'

export interface KubeletParts {
  readonly context: Context
  readonly config: KubeletConfig
  readonly client: Client
  readonly runtime: Runtime
  readonly volumes: Volumes
  readonly attachments: Attachments
  /** These three are present on nodes that can run drivers. */
  readonly csi: CsiMounts | undefined
  readonly dra: PreparedClaims | undefined
  readonly devices: DeviceManager | undefined
  /** Present when the cluster runs the logs add-on. */
  readonly retainedLogs: RetainedLogs | undefined
  readonly prober: Prober
  readonly recorder: EventRecorder
  readonly objects: ObjectCache
  readonly tokens: TokenSource
  readonly certificates: PodCertificates
  readonly addresses: AddressPool
  readonly hostPorts: HostPorts
  readonly nodeIp: string
  /** Admits the resources in a pod's current spec. Returns the reason if the resize is deferred or infeasible. */
  admitResize(state: PodState): Promise<ResizeRefusal | undefined>
  runtimeInfo(): Promise<RuntimeInfo>
  /** Returns the pod's API object, which for a static pod is its mirror pod. */
  apiPod(pod: Pod): Pod
  node(): Node
  pods(): readonly PodState[]
  services(): readonly Service[]
}
