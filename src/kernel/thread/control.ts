/**
 * The host's control calls to an actor's thread, over comlink. Messages between actors do not use comlink.
 *
 * comlink never settles a call to a dead thread, and drops a reply if the proxy was garbage collected. Every call is therefore raced
 * against the thread's exit and a deadline, and the proxy is held for the thread's lifetime.
 */
import type { MessagePort } from 'node:worker_threads'
import { expose, type Remote, wrap } from 'comlink'
import nodeEndpoint from 'comlink/dist/esm/node-adapter.mjs'
import type { Clock } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import type { ActivityQuery, ActivityReport } from '../activity.js'
import type { DeadLetterReport } from '../dead-letters.js'
import type { FaultSpec } from '../faults.js'
import type { ClockOffset } from '../offset-clock.js'
import type { ActorHealth } from '../running-actor.js'

/** The control calls. This is an allowlist: the host can reach nothing else in the thread. */
export interface Control {
  stop(): Promise<void>
  health(): ActorHealth
  activity(query: ActivityQuery): ActivityReport
  inspect(): unknown
  deadLetters(): DeadLetterReport
  metrics(): string
  fault(spec: FaultSpec): void
  heal(id: string): number
  hits(id: string): number
  setClockOffset(offset: ClockOffset): void
}

/** Serves control calls in the actor's thread. */
export function serveControl(port: MessagePort, control: Control): void {
  const facade: Control = Object.assign(Object.create(null), {
    stop: () => control.stop(),
    health: () => control.health(),
    activity: (query: ActivityQuery) => control.activity(query),
    // The JSON round trip ensures that the result can be structured-cloned.
    inspect: () => JSON.parse(JSON.stringify(control.inspect() ?? null)),
    deadLetters: () => control.deadLetters(),
    metrics: () => control.metrics(),
    fault: (spec: FaultSpec) => control.fault(spec),
    heal: (id: string) => control.heal(id),
    hits: (id: string) => control.hits(id),
    setClockOffset: (offset: ClockOffset) => control.setClockOffset(offset),
  })
  expose(facade, nodeEndpoint(port))
}

export interface ControlClient {
  stop(): Promise<void>
  health(): Promise<ActorHealth>
  activity(query: ActivityQuery): Promise<ActivityReport>
  inspect(): Promise<unknown>
  deadLetters(): Promise<DeadLetterReport>
  metrics(): Promise<string>
  /** Resolves when the fault is active. Rejects if the thread exits or stops responding first, which a fatal fault may cause. */
  fault(spec: FaultSpec): Promise<void>
  heal(id: string): Promise<number>
  hits(id: string): Promise<number>
  setClockOffset(offset: ClockOffset): Promise<void>
  release(): void
}

/** The deadline of every control call except stop(). */
const inspectTimeoutMs = 2_000

/** Creates the host's client for a thread's control calls. `exit` must resolve when the thread exits. */
export function connectControl(port: MessagePort, name: string, exit: Promise<unknown>, deadline: Clock['after']): ControlClient {
  const remote: Remote<Control> = wrap<Control>(nodeEndpoint(port))
  const gone = exit.then(() => {
    throw new CodedError('ActorDown', `Actor "${name}" ended before it responded`)
  })
  // A race against `gone` would keep every response in memory until the thread exits.
  const waiting = new Set<(error: unknown) => void>()
  let isGone = false
  gone.catch((error: unknown) => {
    isGone = true
    for (const fail of waiting) fail(error)
  })
  const withDeadline = <T>(response: Promise<T>): Promise<T> => {
    if (isGone) return Promise.race([response, gone])
    let fail: (error: unknown) => void
    const settled = new Promise<T>((resolve, reject) => {
      fail = reject
      waiting.add(fail)
      response.then(resolve, reject)
    })
    const timer = deadline(inspectTimeoutMs, () =>
      fail(new CodedError('DeadlineExceeded', `Actor "${name}" did not respond within ${inspectTimeoutMs} ms`)),
    )
    return settled.finally(() => {
      timer.cancel()
      waiting.delete(fail)
    })
  }
  return {
    // No deadline here: the host enforces the child spec's shutdown timeout.
    stop: () => Promise.race([remote.stop(), gone]),
    health: () => withDeadline(remote.health()),
    activity: (query) => withDeadline(remote.activity(query)),
    inspect: () => withDeadline(remote.inspect()),
    deadLetters: () => withDeadline(remote.deadLetters()),
    metrics: () => withDeadline(remote.metrics()),
    fault: (spec) => withDeadline(remote.fault(spec)),
    heal: (id) => withDeadline(remote.heal(id)),
    hits: (id) => withDeadline(remote.hits(id)),
    setClockOffset: (offset) => withDeadline(remote.setClockOffset(offset)),
    // comlink holds the port until its proxy is collected, and an unanswered call's listener on the port holds the proxy.
    release: () => port.removeAllListeners().close(),
  }
}
