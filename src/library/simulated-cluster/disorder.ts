/** Fails a run in which the user's code takes time, randomness or input from the machine, and names the line. */
import { CodedError } from '../../base/errors.js'
import { packageFile } from '../../base/platform/environment.js'
import { rejectionScope } from '../../base/platform/rejection-scope.js'
import type { RejectionScope } from '../../cluster/sim/own-actor.js'

const framesMax = 50
/** A runner uses real time for its own reports, as when the test logs something. */
const runnerFrame = /[/\\]node_modules[/\\](@?vitest|@?jest|expect|@tapjs)\b/

const isOfPackage = (place: string): boolean => place.includes('node_modules')

/** The places in the stack that are outside Node and Troupe, the innermost first. */
function callers(): string[] {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = framesMax
  const { stack = '' } = new Error()
  Error.stackTraceLimit = stackTraceLimit
  // A runner applies the source maps of a checkout.
  const folders = ['../..', '../../../../src/'].map((path) => decodeURI(new URL(path, packageFile()).pathname).slice(1))
  const places = stack.split('\n').flatMap((line) => /^\s+at (?:async )?(?:[^(]* \()?(.+:\d+:\d+)\)?$/.exec(line)?.[1] ?? [])
  const pathOf = (place: string): string => (place.startsWith('file:') ? decodeURI(place) : place.replaceAll('\\', '/'))
  const isTroupe = (place: string): boolean => folders.some((folder) => pathOf(place).includes(folder))
  return places.filter((place) => !place.startsWith('node:') && !isTroupe(place))
}

/** `what` is a sentence without its end, such as 'The test started a real timer'. */
export function disorderError(what: string, advice: string, places = callers()): CodedError {
  const place = places.find((one) => !isOfPackage(one)) ?? places[0]
  return new CodedError('NotDeterministic', `${what}${place ? ` at ${place}` : ''}, so the seed cannot replay the run. ${advice}`)
}

export interface Owner {
  /** Such as 'The test'. */
  readonly name: string
  /** What it can use in place of a real timer. */
  readonly timerAdvice: string
  /** The uses of the machine that cannot disturb the run, as rejectionScope() names them. */
  readonly harmless: readonly string[]
}

export function orderlyScope({ name, timerAdvice, harmless }: Owner, fail: (error: CodedError) => void): RejectionScope {
  function report(what: string, advice: string): void {
    const places = callers()
    const own = places.findIndex((place) => !isOfPackage(place))
    const isOfRunner = places.slice(0, own < 0 ? undefined : own).some((place) => runnerFrame.test(place))
    if (!isOfRunner) fail(disorderError(`${name} ${what}`, advice, places))
  }
  const onTimer = (): void => report('started a real timer', timerAdvice)
  const onAmbient = (call: string): void => {
    if (!harmless.includes(call)) report(`used ${call}`, 'Do that before the simulation, or use a fixed value.')
  }
  return (signal, handle) => rejectionScope(signal, handle, onTimer, onAmbient)
}
