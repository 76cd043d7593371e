/** Runs a single check of a probe. */
import { codeOf, messageOf } from '../base/errors.js'
import { matchesActor } from '../kernel/faults.js'
import { type FaultTarget, type ProgramOptions, userAgent } from './fault-target.js'
import { callService, runInPod, unavailable } from './in-cluster.js'
import type { LoadMeter } from './load.js'
import type { Check, Probe } from './plan/plan.js'
import { isSame } from './verdicts/invariants/kubernetes/same.js'

/** Undefined if the check passed, otherwise what is wrong. */
type Finding = string | undefined

export interface CheckResult {
  /**
   * 'overloaded' means that it passed after its timeout on a slow machine, which is inconclusive. 'unusable' means that it could not start.
   * 'unavailable' means that its pod or Service could not be used this time.
   */
  readonly outcome: 'passed' | 'failed' | 'overloaded' | 'unusable' | 'unavailable' | 'cancelled'
  readonly ms: number
  readonly found?: string
  readonly output?: string
}

export interface CheckOptions {
  readonly meter: LoadMeter
  readonly signal: AbortSignal
  /** How long the probe's last passing check took. */
  readonly usualMs: number | undefined
}

export const outputMax = 2_000
const dayMs = 86_400_000
export const killedCode = 137
const outcomeByCode: Readonly<Record<string, CheckResult['outcome']>> = { InvalidPlan: 'unusable', Unavailable: 'unavailable' }

export const isInconclusive = ({ outcome }: CheckResult): boolean =>
  outcome === 'overloaded' || outcome === 'unusable' || outcome === 'unavailable'

/** Never rejects. */
export function runCheck(
  cluster: FaultTarget,
  { check, timeoutMs }: Probe,
  { meter, signal, usualMs }: CheckOptions,
): Promise<CheckResult> {
  return new Promise((resolve) => {
    const { clock } = cluster
    const began = clock.monotonic()
    let beganAwake = meter.awakeMs()
    const abandon = new AbortController()
    let output = ''
    let isLate = false
    let hasStarted = check.type !== 'exec' && !('service' in check)
    const finish = (outcome: CheckResult['outcome'], found?: string): void => {
      timer.cancel()
      signal.removeEventListener('abort', cancel)
      const ms = Math.round(clock.monotonic() - began)
      resolve({ outcome, ms, ...(found ? { found: found + lastLineOf(output) } : {}), ...(output ? { output } : {}) })
    }
    const giveUp = (outcome: CheckResult['outcome'], found?: string): void => {
      finish(outcome, found)
      abandon.abort()
    }
    const cancel = (): void => giveUp('cancelled')
    // A check gets more time only if load can explain its delay: one that usually takes 10 ms does not need 5 s on any machine.
    const onTimeout = (): void => {
      if (!hasStarted) return giveUp('unavailable', `the API server or the kubelet did not respond within ${timeoutMs} ms`)
      const limitMs = Math.max(timeoutMs, Math.min(timeoutMs, 2 * (usualMs ?? timeoutMs)) * meter.slowdown())
      const leftMs = limitMs - (meter.awakeMs() - beganAwake)
      if (leftMs <= 2) return giveUp('failed', `no response within ${timeoutMs} ms`)
      isLate = true
      timer = clock.after(leftMs, onTimeout)
    }
    let timer = clock.after(timeoutMs, onTimeout)
    if (signal.aborted) return cancel()
    signal.addEventListener('abort', cancel, { once: true })
    const onOutput = (text: string): void => void (output = (output + text).slice(-outputMax))
    // The lookups do not count against the application.
    const onStart = (): void => {
      if (abandon.signal.aborted) return
      hasStarted = true
      beganAwake = meter.awakeMs()
      timer.cancel()
      timer = clock.after(timeoutMs, onTimeout)
    }
    perform(cluster, check, { signal: abandon.signal, onOutput, onStart }).then(
      (found) => {
        if (found !== undefined) finish('failed', found)
        else if (isLate) finish('overloaded', `no response within ${timeoutMs} ms on an overloaded machine`)
        else finish('passed')
      },
      (error: unknown) => finish(outcomeByCode[codeOf(error) ?? ''] ?? 'failed', messageOf(error)),
    )
  })
}

/** Returns the last line of output, without control characters because it is printed to a terminal. */
export function lastLineOf(output: string): string {
  const line = output.trim().split('\n').at(-1) ?? ''
  return line && `: ${line.replace(/\p{Cc}/gu, ' ').slice(-200)}`
}

async function perform(cluster: FaultTarget, check: Check, options: ProgramOptions): Promise<Finding> {
  switch (check.type) {
    case 'http': {
      const status = await ('url' in check ? cluster.http?.(check.url, options.signal) : callService(cluster, check, options))
      const target = 'url' in check ? check.url : `${check.path} of the Service ${check.service}`
      return status === check.status ? undefined : `${target} returned ${status}, expected ${check.status}`
    }
    case 'tcp':
      return callService(cluster, check, options).then(() => undefined)
    case 'exec':
    case 'command': {
      const code = await ('pod' in check ? runInPod(cluster, check.pod, check.command, options) : cluster.command?.(check.command, options))
      if ('pod' in check && code === killedCode && code !== check.exitCode) throw unavailable(`${check.command[0]} was killed in its pod`)
      return code === check.exitCode ? undefined : `${check.command[0]} exited with ${code}, expected ${check.exitCode}`
    }
    case 'actor': {
      const matching = cluster.actors().filter((actor) => matchesActor(check.actors, actor))
      if (check.running && matching.length === 0) return `no actor matches ${check.actors.join(', ')}`
      const wrong = matching.filter(({ running }) => running !== check.running)
      return wrong.length === 0 ? undefined : `${wrong.map(({ name }) => name).join(', ')} ${check.running ? 'not running' : 'running'}`
    }
    case 'object':
      return checkObject(cluster, check, options.signal)
  }
}

interface Conditions {
  readonly status?: { readonly conditions?: readonly { readonly type?: string; readonly status?: string }[] }
}

async function checkObject({ transport }: FaultTarget, check: Check & { type: 'object' }, signal: AbortSignal): Promise<Finding> {
  const { path, exists, field, equals, condition } = check
  const { status, body } = await transport.request(
    { method: 'GET', path, headers: { 'user-agent': userAgent } },
    { signal, timeoutMs: dayMs },
  )
  if (!exists) return status === 404 ? undefined : `${path} returned ${status}, expected 404`
  if (status !== 200) return `${path} returned ${status}`
  if (field === undefined && !condition) return undefined
  const object = JSON.parse(new TextDecoder().decode(body)) as Conditions
  if (field !== undefined) {
    const value = field.split('.').reduce<unknown>((at, name) => (at as Record<string, unknown> | undefined)?.[name], object)
    if (!isSame(value, equals)) return `${path}: ${field} is ${JSON.stringify(value)}, expected ${JSON.stringify(equals)}`
  }
  if (condition) {
    const found = object.status?.conditions?.find(({ type }) => type === condition.type)?.status
    if (found !== condition.status) return `${path}: condition ${condition.type} is ${found ?? 'missing'}, expected ${condition.status}`
  }
  return undefined
}
