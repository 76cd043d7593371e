/**
 * What a call through the API server may not do. Its client may be on another machine, where a path or a command means something else.
 * This is no security boundary: an administrator can run programs on the cluster's machine through pods (docs/security.md).
 */
import type { Fault } from '../../../faults/catalog.js'
import { parseFault } from '../../../faults/plan/parse-fault.js'
import { parsePlan, parsePlanText } from '../../../faults/plan/parse-plan.js'
import type { Step } from '../../../faults/plan/plan.js'
import { matchesActor } from '../../../kernel/faults.js'
import { manifestNestingMax } from '../../../kubernetes/client/manifest-objects.js'
import { isManifestPath, sourceText } from '../../config/manifest-source.js'
import { factsOf } from './methods.js'
import { type Fields, notRemote } from './wire.js'

/** Throws 'NotRemote'. */
export function checkApiCall(method: string, fields: Fields, apiServers: number): void {
  const refusal = factsOf(method)?.refusal
  if (refusal) throw notRemote(...refusal)
  for (const text of [fields['manifests']].flat(manifestNestingMax).map(sourceText))
    if (text !== undefined && isManifestPath(text)) throw notRemote(`read "${text}"`, 'send the text or the objects of the manifests')
  if (method === 'chaos.run' && runsHostProgram(fields['plan']))
    throw notRemote("run a program on the cluster's machine", 'run the probe, client or command in a pod, or use "troupe chaos run"')
  const { countHits: _, ...fault } = fields
  if (method === 'chaos.inject' && blocksHealing(parseFault(fault), apiServers))
    throw notRemote(
      'inject this fault',
      'it would block the API server that must carry the call to heal it. Use a plan, which ends by itself',
    )
}

function runsHostProgram(plan: unknown): boolean {
  const { steps, probes, clients = [] } = typeof plan === 'string' ? parsePlanText(plan) : parsePlan(plan)
  const onHost = ({ fault, ifPods }: Step): boolean =>
    (fault.type === 'command' && !fault.pod) || Boolean(ifPods?.step && onHost(ifPods.step))
  return steps.some(onHost) || probes.some(({ check }) => check.type === 'command') || clients.some(({ pod }) => !pod)
}

function blocksHealing(fault: Fault, apiServers: number): boolean {
  const names = Array.from({ length: apiServers }, (_, i) => (i === 0 ? 'apiserver' : `apiserver-${i + 1}`))
  const hasServer = (globs: readonly string[]) => names.some((name) => matchesActor(globs, { name, role: 'apiserver' }))
  const holdsCalls = (from: readonly string[], to: readonly string[]) =>
    hasServer(from) && matchesActor(to, { name: 'cluster', role: 'cluster' })
  if (fault.type === 'pause') return hasServer(fault.actors)
  if (fault.type === 'clog') return holdsCalls(fault.from, fault.to)
  if (fault.type !== 'partition') return false
  return (fault.direction !== 'b-to-a' && holdsCalls(fault.a, fault.b)) || (fault.direction !== 'a-to-b' && holdsCalls(fault.b, fault.a))
}
