/** Keeps one probe loop running for each probe that a pod's containers need in their current state. */

import { sleep } from '../../../base/clock.js'
import type { Labels } from '../../../base/metrics.js'
import type { Container, Probe } from '../../api/types/core-v1.js'
import { keyOf } from '../../client/resources.js'
import { briefWaitMs, skipsWaits } from './config.js'
import type { KubeletParts } from './parts.js'
import { type ContainerRecord, containerReference, containerSpec, type PodEvent, type PodState } from './pod-state.js'
import { type ProbeLoop, runProbe, startProbeLoop } from './probes.js'

const titles = { startup: 'Startup', liveness: 'Liveness', readiness: 'Readiness' } as const
type ProbeKind = keyof typeof titles

export interface PodProbes {
  /** How often each container's probes have had each result, with the labels of prober_probe_total. */
  readonly counts: ReadonlyMap<string, { readonly count: number; readonly labels: Labels }>
  /** Starts and stops loops to match the pod's state. */
  update(): void
  /** Replaces the readiness probe of this run of the container with a fixed result. */
  setReady(record: ContainerRecord, ready: boolean): void
  stop(): void
}

/** `untilReported` resolves when the pod's current status has been written. */
export function createPodProbes(
  parts: KubeletParts,
  state: PodState,
  dispatch: (event: PodEvent) => void,
  untilReported: () => Promise<void>,
): PodProbes {
  const loops = new Map<string, ProbeLoop>()
  const counts = new Map<string, { count: number; labels: Labels }>()
  /** By container name, the id of the run whose readiness is fixed. */
  const fixed = new Map<string, string>()
  function start(record: ContainerRecord, container: Container, kind: ProbeKind, probe: Probe): ProbeLoop {
    const { clock } = parts.context
    const { name, id = '' } = record
    const warn = (reason: string, text: string) =>
      parts.recorder.event(containerReference(state, name), 'Warning', reason, `${titles[kind]} probe ${text}`)
    const isBrief = skipsWaits(parts.config)
    const what = `the ${kind} probe of container ${name} in pod ${keyOf(state.pod)}`
    const failure = parts.prober.failureOf?.(state.pod, container)
    const loop = startProbeLoop({
      what,
      clock,
      probe: isBrief ? { ...probe, initialDelaySeconds: 0, successThreshold: 1 } : probe,
      ageMs: Math.max(0, clock.now() - (record.startedAt ?? 0)),
      eager: kind !== 'liveness',
      cannotFail: parts.prober.isConstant && !probe.exec && !failure,
      async run() {
        // Only the newest status is written, so a slow write could hide the state before the probe.
        if (isBrief && !record.ready) await untilReported().then(() => sleep(clock, briefWaitMs))
        const probing = runProbe(probe, { container, containerId: id, podIp: state.ip ?? parts.nodeIp }, parts)
        if (!record.ready) parts.context.activity.during({ kind: 'container', what }, probing, parts.context.signal)
        const result = await probing
        if (result.isError) {
          warn('Unhealthy', `errored and resulted in unknown state: ${result.message}`)
          return result
        }
        if (failure) return { ok: false, message: failure }
        const labels = { container: name, probe_type: titles[kind], result: result.ok ? 'successful' : 'failed' }
        const key = Object.values(labels).join()
        counts.set(key, { labels, count: (counts.get(key)?.count ?? 0) + 1 })
        if (result.ok && result.message.startsWith('Probe terminated redirects')) warn('ProbeWarning', `warning: ${result.message}`)
        return result
      },
      onResult(healthy) {
        if (healthy && parts.prober.isConstant) loop.cancel()
        if (kind === 'readiness' ? record.ready === healthy : kind === 'liveness' && healthy) return
        dispatch({ type: 'probe', name, id, probe: kind, healthy })
      },
      failed: (message) => warn('Unhealthy', `failed: ${message}`),
    })
    return loop
  }
  return {
    counts,
    update() {
      const unneeded = new Map(loops)
      for (const record of state.containers)
        for (const kind of activeProbes(state, record)) {
          if (kind === 'readiness' && record.id && fixed.get(record.name) === record.id) continue
          const spec = containerSpec(state.pod, record.name)
          const probe = spec?.[`${kind}Probe`]
          const key = `${record.id}/${kind}`
          if (probe && !unneeded.delete(key)) loops.set(key, start(record, spec, kind, probe))
        }
      for (const [key, loop] of unneeded) {
        loop.cancel()
        loops.delete(key)
      }
    },
    setReady({ name, id = '' }, healthy) {
      fixed.set(name, id)
      dispatch({ type: 'probe', name, id, probe: 'readiness', healthy })
    },
    stop() {
      for (const loop of loops.values()) loop.cancel()
    },
  }
}

/** A terminating pod is still probed for readiness, so that it can leave its Services, but is never restarted by a probe. */
function activeProbes({ ending }: PodState, { phase, hookPending, started }: ContainerRecord): ProbeKind[] {
  if (ending) return started && (phase === 'running' || phase === 'stopping') ? ['readiness'] : []
  if (phase !== 'running' || hookPending) return []
  return started ? ['liveness', 'readiness'] : ['startup']
}
