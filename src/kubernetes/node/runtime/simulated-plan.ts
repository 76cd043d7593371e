/**
 * Plans a simulated container: how long it takes to start, how long it runs, and its exit code. The first rule that applies wins:
 *
 * 1. The pod's annotations troupe.dev/run-seconds and troupe.dev/exit-code. troupe.dev/start-seconds sets the start-up time.
 * 2. A command that planCommand() understands (simulated-commands.ts).
 * 3. Init containers and the containers of Jobs succeed shortly after they start, as under kwok.
 * 4. Every other container runs until it is stopped.
 */
import type { Random } from '../../../base/random.js'
import { findImage } from './images.js'
import type { ContainerConfig } from './runtime.js'
import { planCommand, standardOutput } from './simulated-commands.js'

export interface ContainerPlan {
  readonly startMs: number
  /** Undefined if the container runs until it is stopped. */
  readonly runMs: number | undefined
  readonly code: number
  /** How long it takes to exit after the stop signal. */
  readonly stopMs: number
  /** What it has printed, and its termination message file, when it exits after `runMs`. */
  readonly output: string
  readonly message: string
}

/** The range of each default duration, in milliseconds. */
export type Durations = Readonly<Record<'pull' | 'sandbox' | 'start' | 'work' | 'stop', readonly [low: number, high: number]>>

export const usualDurations: Durations = { pull: [1, 30], sandbox: [5, 50], start: [20, 400], work: [200, 800], stop: [5, 200] }
/** Outside the simulator, a test waits for each start. */
export const realTimeDurations: Durations = { ...usualDurations, pull: [1, 10], sandbox: [5, 15], start: [20, 50] }
/** Fixed, so that one run resembles the next. A watcher still has time to react to a running or terminating container. */
export const briefDurations: Durations = { pull: [1, 1], sandbox: [5, 5], start: [20, 20], work: [150, 150], stop: [100, 100] }

export function planContainer(
  config: Pick<ContainerConfig, 'image' | 'command' | 'args' | 'labels' | 'runsToCompletion' | 'terminationMessagePath'>,
  random: Random,
  durations: Durations = usualDurations,
): ContainerPlan {
  const { labels } = config
  const argv = [...config.command, ...config.args]
  const number = (key: string) => (labels[key] === undefined || Number.isNaN(Number(labels[key])) ? undefined : Number(labels[key]))
  const start = number('troupe.dev/start-seconds')
  const run = number('troupe.dev/run-seconds')
  const code = number('troupe.dev/exit-code')
  const completes = config.runsToCompletion && !idlesForever(config.image, argv)
  const simple = planCommand(argv, completes ? random.between(...durations.work) : undefined)
  const hasPlan = run !== undefined || code !== undefined
  return {
    startMs: start === undefined ? random.between(...durations.start) : start * 1000,
    runMs: run !== undefined ? run * 1000 : hasPlan ? random.between(10, 100) : simple.runMs,
    code: code ?? simple.code,
    stopMs: random.between(...durations.stop),
    output: hasPlan ? '' : (simple.written.get(standardOutput) ?? ''),
    message: (hasPlan ? undefined : simple.written.get(config.terminationMessagePath)) ?? '',
  }
}

/** Recognises the usual idioms for keeping a container alive. A script with break, exit or return is assumed to finish. */
function idlesForever(image: string, argv: readonly string[]): boolean {
  if (!argv.length) return findImage(image)?.builtIn === 'pause' || findImage(image)?.defaults?.[0] === 'pause'
  const script = argv.join(' ')
  const idles = /^(\/?agnhost |\/)?pause$|\bsleep inf|\btail -f \/dev\/null|\bwhile (true|:)\s*[;\n]/.test(script)
  return idles && !/\b(break|exit|return)\b/.test(script)
}
