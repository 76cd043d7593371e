/** Serves the requests of ../protocol.ts. */
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import type { PodEffect } from '../../../../base/pod-effects.js'
import type { PodNetwork } from '../../network/drivers/pod-network.js'
import type { PodNetworkConfig } from '../../network/protocol.js'
import { syncDisks } from '../../runtime/drivers/local-volumes.js'
import type { ContainerFaults } from '../../runtime/drivers/oci/tracer/container-faults.js'
import type { FaultRequests, FaultResponses } from '../protocol.js'
import type { MountingContainer } from './file-damage.js'
import { type PausableContainer, pauseContainers } from './pause.js'
import { NodeClasses } from './qdisc.js'
import { relayTraffic } from './relayed-traffic.js'
import { FaultScope } from './scope.js'
import { type StressedContainer, stress } from './stress.js'
import { checkSupport, noDns, whyRelayed, withoutNetem } from './support.js'
import { dropRandomly, isPlainLoss, partition, shape } from './traffic.js'

/** The previous step of a Workflow may still be healing. */
const handOverMs = 5_000

/** The part of the runtime's container table that faults use. */
interface Containers {
  readonly faults: ContainerFaults
  running(id: string): StressedContainer
  runningInPod(uid: string, names?: readonly string[]): (PausableContainer & MountingContainer)[]
}

export function servePodFaults(network: PodNetwork, config: PodNetworkConfig, containers: Containers, hasCgroups: boolean): void {
  /** A fault that has ended with its pod stays here until it is healed. */
  const faults = new Map<number, { readonly scope: FaultScope; close(): Promise<void> }>()
  const claims = new Map<string, FaultScope>()
  const classes = new NodeClasses()

  async function apply(scope: FaultScope, effect: PodEffect): Promise<void> {
    if (effect.type === 'stress')
      return stress(
        scope,
        effect.containerIds.map((id) => containers.running(id)),
        effect.stressors,
      )
    if (effect.type === 'pause') return pauseContainers(scope, containers.runningInPod(scope.pod.config.uid, effect.containerNames))
    if (effect.type === 'file')
      return (await import('./file-damage.js')).damageFile(scope.meter, containers.runningInPod(scope.pod.config.uid), effect)
    if (effect.type === 'io' || effect.type === 'clock') return containers.faults.apply(scope, effect)
    if (scope.pod.config.hostNetwork) throw new Error('the pod uses hostNetwork, so the fault would affect its whole node')
    if (effect.type === 'partition') return partition(scope, effect, network)
    if (effect.type === 'traffic' && isPlainLoss(effect)) return dropRandomly(scope, effect, network)
    await claim(claims, scope, effect.type === 'http' ? `HTTP fault on port ${effect.port}` : `${effect.type} fault`)
    if (effect.type === 'traffic') {
      const cause = await whyRelayed(effect, network.routerNamespace)
      return cause ? relayTraffic(scope, effect, network).catch(withoutNetem(cause)) : shape(scope, effect, network, classes)
    }
    if (effect.type === 'http') return (await import('./http.js')).interceptHttp(scope, effect)
    if (!config.dns) throw new Error(noDns)
    return (await import('./dns.js')).interceptDns(scope, effect, config.dns.server)
  }

  async function remove(scope: FaultScope, applied: Promise<void>): Promise<void> {
    await applied.catch(() => {})
    await scope.meter.finish()
    await scope.close().finally(() => {
      for (const [key, holder] of claims) if (holder === scope) claims.delete(key)
    })
  }

  async function measure({ id }: FaultRequests['measure']): Promise<FaultResponses['measure']> {
    const meter = faults.get(id)?.scope.meter
    await meter?.collect()
    return meter?.report() ?? false
  }

  async function heal({ id }: FaultRequests['heal']): Promise<FaultResponses['heal']> {
    const found = faults.get(id)
    await found?.close().finally(() => faults.delete(id))
    return found?.scope.meter.report() ?? false
  }

  async function fault({ id, uid, effect }: FaultRequests['fault']): Promise<boolean> {
    const pod = network.findPod(uid)
    if (!pod || (effect.type === 'stress' && effect.containerIds.length === 0)) return false
    const scope = new FaultScope(String(Number(id)), pod)
    const { signal } = pod.detached
    let closed: Promise<void> | undefined
    const close = (): Promise<void> => (closed ??= remove(scope, applied))
    const onPodEnd = (): void => {
      scope.meter.end({ reason: "the pod's sandbox was stopped" })
      close().catch(() => {})
    }
    setMaxListeners(0, signal)
    signal.addEventListener('abort', onPodEnd)
    scope.defer(() => signal.removeEventListener('abort', onPodEnd))
    const applied = apply(scope, effect)
    faults.set(id, { scope, close })
    try {
      await applied
      // File damage outlasts the pod, so it must be reported.
      if (effect.type !== 'file') signal.throwIfAborted()
      return true
    } catch (error) {
      await heal({ id }).catch(() => {})
      if (!signal.aborted) throw error
      return false
    }
  }

  async function check({ effect }: FaultRequests['check']): Promise<boolean> {
    if (effect.type === 'io' || effect.type === 'clock') await containers.faults.check(effect)
    else await checkSupport(effect, { hasCgroups, hasDns: Boolean(config.dns), namespace: network.routerNamespace })
    return true
  }

  network.handle({ fault, measure, heal, check, syncDisks })
}

/** A pod has one queueing discipline, and one proxy for each port. */
async function claim(claims: Map<string, FaultScope>, scope: FaultScope, what: string): Promise<void> {
  const key = `${scope.pod.config.uid} ${what}`
  for (const deadline = performance.now() + handOverMs; claims.has(key); await sleep(50))
    if (performance.now() > deadline) throw new Error(`the pod already has another ${what}`)
  claims.set(key, scope)
}
