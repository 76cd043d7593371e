/**
 * Checks MajorityServes during a plan: the API server must serve reads while it and a majority of the store's replicas are free of faults.
 * It sends nothing at other times, so it never triggers an API fault. The faults of other plans and of inject() count too.
 */

import { sleep } from '../base/clock.js'
import { messageOf } from '../base/errors.js'
import { problemWith, type Topic } from '../base/obligations.js'
import { matchesActor } from '../kernel/faults.js'
import { type FaultTarget, userAgent } from './fault-target.js'
import type { Findings } from './findings.js'
import type { LoadMeter } from './load.js'

const everyMs = 500
/** The limit on an idle machine. It outlasts the 10 s deadline of a call to a broken replica. */
const outageMsMax = 12_000
/** Longer than the usual failover from two silent replicas. A fault that ends after such an outage leaves open whether reads would resume. */
const suspectMs = 7_000
const readTimeoutMs = 5_000
const request = { method: 'GET', path: '/api/v1/namespaces/default', headers: { 'user-agent': userAgent } } as const

interface ReadContext {
  readonly cluster: FaultTarget
  readonly meter: LoadMeter
  readonly findings: Findings
}

interface FaultPhase {
  readonly signal: AbortSignal
  rest(ms: number): Promise<void>
}

/** Reads until the fault phase ends. Resolves with the number of reads that succeeded. */
export async function checkReads({ cluster, meter, findings }: ReadContext, { signal, rest }: FaultPhase): Promise<number> {
  let served = 0
  let since = meter.workMs()
  let known: string | undefined
  let isReading = false
  let failure: string | undefined
  let worst = { ms: 0, failure: '', hadLeader: true }
  // A restarted API server must fill its cache first.
  const restarts = cluster.onEvent(({ actor }) => {
    if (cluster.actors().some(({ name, role }) => name === actor && role === 'apiserver')) since = meter.workMs()
  })
  const startRead = async (): Promise<void> => {
    isReading = true
    failure = await read(cluster, signal)
    isReading = false
    if (failure) return
    served++
    since = meter.workMs()
  }
  for (await rest(everyMs); !signal.aborted; await rest(everyMs)) {
    const faults = toleratedFaults(cluster)
    // Each new fault can cause another failover.
    if (faults === undefined || faults !== known) since = meter.workMs()
    known = faults
    if (faults !== undefined && !isReading) void startRead()
    const ms = meter.workMs() - since
    if (ms < suspectMs / 2) continue
    if (await isHung(cluster)) since = meter.workMs()
    else if (ms > worst.ms) worst = { ms, failure: failure ?? 'no response', hadLeader: (await cluster.leader()) !== undefined }
  }
  restarts.cancel()
  const outage = `no read succeeded for ${Math.floor(worst.ms / 1000)} s, although the faults spared the API server and a majority of the store (${worst.failure})`
  const topic: Topic = { kind: 'invariant', subject: 'MajorityServes' }
  // Without a leader, the spared replicas may be no majority: one may have been removed, or have lost its data.
  if (worst.ms >= outageMsMax && worst.hadLeader) findings.failures.push(problemWith(topic, 'MajorityServes', outage))
  else if (worst.ms >= suspectMs) findings.doubt(topic, outage)
  return served
}

/** Resolves with the failure, if any. */
function read({ transport }: FaultTarget, signal: AbortSignal): Promise<string | undefined> {
  return transport
    .request(request, { timeoutMs: readTimeoutMs, signal })
    .then(({ status }) => (status === 200 ? undefined : `status ${status}`), messageOf)
}

/** Whether a hang explains a failed read. The host keeps no record of that fault. */
async function isHung(cluster: FaultTarget): Promise<boolean> {
  const responds = (name: string) => Promise.race([cluster.responds?.(name) ?? true, sleep(cluster.clock, everyMs).then(() => false)])
  const responding = (role: string) => Promise.all(cluster.actors().flatMap((one) => (one.role === role ? responds(one.name) : [])))
  const [servers, replicas] = await Promise.all([responding('apiserver'), responding('store-replica')])
  return servers.includes(false) || replicas.filter(Boolean).length * 2 <= replicas.length
}

/** Identifies the faults on the path of a read, if they all belong to one minority of the replicas. */
function toleratedFaults(cluster: FaultTarget): string | undefined {
  const { faultsOf } = cluster.faults
  const actors = cluster.actors().filter(({ role }) => role === 'store-replica' || role === 'apiserver')
  const replicas = actors.filter(({ role }) => role === 'store-replica').map(({ name }) => name)
  if (!faultsOf || replicas.length === 0 || replicas.length === actors.length) return undefined
  const receivers = [...actors, { name: 'cluster', role: 'cluster' }]
  // Each is a broken actor, or the two ends of a broken link.
  const broken = actors.flatMap(({ name, running }): string[][] => {
    const specs = faultsOf(name)
    if (!running || specs.some(({ layer }) => layer !== 'message')) return [[name]]
    const peers = specs.flatMap((spec) => (spec.layer === 'message' ? spec.peers : []))
    return receivers.filter((other) => other.name !== name && matchesActor(peers, other)).map((other) => [name, other.name])
  })
  const canBlame = (left: readonly string[][], count: number): boolean =>
    left[0]?.some(
      (name) =>
        count > 0 &&
        replicas.includes(name) &&
        canBlame(
          left.filter((ends) => !ends.includes(name)),
          count - 1,
        ),
    ) ?? true
  return canBlame(broken, (replicas.length - 1) >> 1) ? broken.join(' ') : undefined
}
