/**
 * Plans a simulated container: how long it takes to start, how long it runs, and its exit code. The first rule that applies wins:
 *
 * 1. The pod's annotations troupe.dev/run-seconds and troupe.dev/exit-code. troupe.dev/start-seconds sets the start-up time.
 * 2. A command that planCommand() understands.
 * 3. Init containers and the containers of Jobs succeed shortly after they start, as under kwok.
 * 4. Every other container runs until it is stopped.
 */
import type { Random } from '../../base/random.js'
import { findImage } from './images.js'
import type { ContainerConfig } from './runtime.js'

export interface ContainerPlan {
  readonly startMs: number
  /** Undefined if the container runs until it is stopped. */
  readonly runMs: number | undefined
  readonly code: number
  /** How long it takes to exit after the stop signal. */
  readonly stopMs: number
}

/** The range of each default duration, in milliseconds. */
export type Durations = Readonly<Record<'pull' | 'sandbox' | 'start' | 'work' | 'stop', readonly [low: number, high: number]>>

export const usualDurations: Durations = { pull: [1, 30], sandbox: [5, 50], start: [20, 400], work: [200, 800], stop: [5, 200] }
/** Outside the simulator, a test waits for each start. */
export const realTimeDurations: Durations = { ...usualDurations, pull: [1, 10], sandbox: [5, 15], start: [20, 50] }
/** Fixed, so that one run resembles the next. A watcher still has time to react to a running or terminating container. */
export const briefDurations: Durations = { pull: [1, 1], sandbox: [5, 5], start: [20, 20], work: [150, 150], stop: [100, 100] }

const secondsPerUnit = new Map(Object.entries({ s: 1, m: 60, h: 3600, d: 86_400 }))

export function planContainer(
  config: Pick<ContainerConfig, 'image' | 'command' | 'args' | 'labels' | 'runsToCompletion'>,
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
  }
}

/** Recognises the usual idioms for keeping a container alive. A script with break, exit or return is assumed to finish. */
function idlesForever(image: string, argv: readonly string[]): boolean {
  if (!argv.length) return findImage(image)?.builtIn === 'pause' || findImage(image)?.defaults?.[0] === 'pause'
  const script = argv.join(' ')
  const idles = /^(\/?agnhost |\/)?pause$|\bsleep inf|\btail -f \/dev\/null|\bwhile (true|:)\s*[;\n]/.test(script)
  return idles && !/\b(break|exit|return)\b/.test(script)
}

/**
 * Interprets `true`, `false`, `exit N` and `sleep N`, alone or in sequence under `sh -c`. From the first unknown command on, the
 * script takes `unknownMs` and succeeds; by default it never ends.
 */
export function planCommand(argv: readonly string[], unknownMs?: number): { runMs: number | undefined; code: number } {
  let runMs = 1
  const unknown = () => ({ runMs: unknownMs === undefined ? undefined : runMs + unknownMs, code: 0 })
  for (const [command = '', argument = '0'] of commandsOf(argv)) {
    // A program in another directory, such as /app/echo, is the image's own.
    switch (command.replace(/^(\/usr)?\/bin\//, '')) {
      case ':':
      case 'true':
      case 'echo':
      case 'date':
      case 'hostname':
      case 'printf':
        continue
      case 'false':
        return { runMs, code: 1 }
      case 'exit':
        return { runMs, code: Number(argument) || 0 }
      case 'sleep': {
        const unit = secondsPerUnit.get(argument.slice(-1))
        const seconds = unit ? Number(argument.slice(0, -1)) * unit : Number(argument)
        if (Number.isNaN(seconds)) return unknown()
        runMs += seconds * 1000
        continue
      }
      default:
        return unknown()
    }
  }
  return { runMs, code: 0 }
}

/** The words of each command. Only a shell's script is split: elsewhere, spaces and semicolons belong to the argument. */
function commandsOf(argv: readonly string[]): (readonly string[])[] {
  if (!/^((\/usr)?\/bin\/)?(ba|da)?sh$/.test(argv[0] ?? '') || !/^-\w*c$/.test(argv[1] ?? '')) return [argv]
  const script = (argv[2] ?? '').replace(/"(?:[^"\\]|\\.)*"|'[^']*'/gs, (text) => text.slice(1, -1).replace(/[\s;&]/g, '_'))
  return script
    .split(/[;\n]|&&/)
    .map((step) => step.trim().split(/\s+/))
    .filter(([command]) => command)
}
