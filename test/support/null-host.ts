/**
 * The host's part of a Context, for tests that build a Context by hand. It injects no faults, starts no resets and discards all reports.
 */
import type { Clock } from '../../src/base/clock.js'
import type { Context } from '../../src/kernel/context.js'
import { createFaultSet } from '../../src/kernel/faults.js'
import { beforeAnyReset } from '../../src/kernel/resets.js'

export function nullHost(clock: Clock) {
  return {
    steadyClock: clock,
    running: () => [],
    traffic: () => new Map(),
    monitor: () => ({ cancel() {} }),
    finish() {},
    supervise() {},
    problem() {},
    faults: createFaultSet(),
    outside: { isRecording: () => false, record() {} },
    activity: { declare() {}, during() {}, reportOnlyDeclared() {} },
    resets: { state: beforeAnyReset, lastAt: 0, onPhase() {} },
    manyListeners() {},
  } satisfies Partial<Context>
}
