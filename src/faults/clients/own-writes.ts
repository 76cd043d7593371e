/**
 * A plan's client may write one API object in a loop, which is no violation of NoHotLoop. The store does not record who wrote an object,
 * so this asks the API server's history of writes.
 */

import { outOfScope, unmeasured } from '../../base/obligations.js'
import type { CauseStep } from '../../kubernetes/why/explanation.js'
import type { Source } from '../application-result.js'
import { explainSuspects, latestWrite } from '../causes.js'
import type { FaultTarget } from '../fault-target.js'
import type { Findings } from '../findings.js'
import { findPod } from '../in-cluster.js'
import type { ClusterMonitor } from '../live-checks.js'
import type { PlanClient } from '../plan/plan.js'
import { defaultBounds } from '../verdicts/invariants/invariant.js'
import { hotLoop } from '../verdicts/invariants/kubernetes/hot-loop.js'
import type { Violation } from '../verdicts/invariants/violation.js'

const writesSampled = 12
/** An object is excused if clients made this share of its writes. Controllers may respond to each of them, as with a new status. */
const clientShareMin = 1 / 3

/** Takes the objects that the clients wrote out of the monitor's violations. `sources` are in the order of `clients`. */
export async function excuseOwnWrites(
  { cluster, findings }: { readonly cluster: FaultTarget; readonly findings: Findings },
  monitor: Pick<ClusterMonitor, 'violations' | 'expect'>,
  clients: readonly PlanClient[],
  sources: readonly Source[],
): Promise<void> {
  const writesOf = (at: number): number => sources[at]?.samples.filter(({ kind }) => kind === 'write').length ?? 0
  const writers = clients.filter((_, at) => writesOf(at) > 0)
  const clientWrites = clients.reduce((sum, _, at) => sum + writesOf(at), 0)
  const couldCauseHotLoop = clientWrites >= defaultBounds.writesPerMinuteMax * clientShareMin
  if (!couldCauseHotLoop) return
  const examined = new Set<string | undefined>()
  // The clients are still running, so more objects can reach the limit in the meantime.
  const next = (): Violation | undefined =>
    monitor.violations().find(({ invariant, objects }) => invariant === hotLoop.name && !examined.has(objects[0]))
  if (!next()) return
  const identities = await Promise.all(writers.map((client) => identityOf(cluster, client)))
  for (let violation = next(); violation; violation = next()) {
    const [object = ''] = violation.objects
    examined.add(object)
    const atViolation = await writesUpTo(cluster, object, violation.resourceVersion)
    const writes = atViolation.length > 0 ? atViolation : await writesUpTo(cluster, object, latestWrite.resourceVersion)
    const own = writes.filter(({ outside, user }) => outside && identities.some((isClient) => isClient(user)))
    if (own.length < writes.length * clientShareMin) continue
    monitor.expect(hotLoop.name, object)
    findings.hidden.add('client-writes', object)
    findings.obligations.push(
      own[0]
        ? outOfScope(`${hotLoop.name} for ${object}: its writer, the user "${own[0].user}", counts as one of the plan's clients`)
        : unmeasured(`${hotLoop.name} for ${object}: it was ${violation.message}, and no record shows whether the plan's clients did that`),
    )
  }
}

/**
 * Returns a test of whether a user name is this client's. A client in a pod has that pod's service account. One on the host can be any user
 * but a service account, node or component.
 */
async function identityOf(cluster: FaultTarget, { pod }: PlanClient): Promise<(user: string) => boolean> {
  if (!pod) return (user) => !user.startsWith('system:')
  const host = await findPod(cluster, pod).catch(() => undefined)
  // A client whose pod is gone makes the run inconclusive, and its writes must not fail it.
  if (!host) return (user) => user.startsWith('system:serviceaccount:')
  return (user) => user === `system:serviceaccount:${host.metadata.namespace}:${host.spec?.serviceAccountName ?? 'default'}`
}

/** The object's last few writes, as far as the API server remembers them. */
async function writesUpTo(cluster: FaultTarget, object: string, resourceVersion: string | undefined): Promise<CauseStep[]> {
  const writes: CauseStep[] = []
  for (let version = Number(resourceVersion); writes.length < writesSampled;) {
    const [explanation] = await explainSuspects(cluster, [{ object, questions: [{ resourceVersion: String(version) }] }])
    const write = explanation?.steps.at(-1)
    if (!write) break
    writes.push(write)
    version = Number(write.object.resourceVersion) - 1
  }
  return writes
}
