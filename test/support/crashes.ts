/**
 * A crash that no kill or fault caused fails its test. startCluster() checks its own cluster. For clusters that are started any other
 * way, in any process, the runner sets TROUPE_CRASH_LOG and checks that file afterwards.
 */
import { appendFileSync } from 'node:fs'
import { createLogger, type Logger } from '../../src/base/log.js'
import { Crashes } from '../../src/cluster/threads/handle/crashes.js'

const declared: RegExp[] = []

/** Declares crashes that this test file causes on purpose. The pattern is matched against "ACTOR TYPE: MESSAGE". */
export function expectCrash(pattern: RegExp): void {
  declared.push(pattern)
  const log = process.env['TROUPE_CRASH_LOG']
  if (log) appendFileSync(log, `${JSON.stringify({ expected: pattern.source, flags: pattern.flags })}\n`)
}

/** For a harness that starts actors without a cluster: adds the exit to the crash log if it is a crash. */
export function recordExit(name: string, reason): void {
  new Crashes().observe({ type: 'ended', name, at: Date.now(), reason })
}

/** For an API server without a cluster: adds the statuses that it refuses to the crash log. */
export function recordingLogger(): Logger {
  const crashes = new Crashes()
  return createLogger('apiserver', Date.now, (record) => crashes.observeLog(record))
}

export function unexpectedCrashes(crashes, patterns = declared) {
  return crashes.filter(({ actor, type, message }) => !patterns.some((pattern) => pattern.test(`${actor} ${type}: ${message}`)))
}

/** The same for the text of a crash log, which also holds the declarations. */
export function unexpectedInLog(text: string) {
  const lines = text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line))
  const patterns = lines.filter(({ expected }) => expected).map(({ expected, flags }) => new RegExp(expected, flags))
  return unexpectedCrashes(
    lines.filter(({ actor }) => actor),
    patterns,
  )
}
