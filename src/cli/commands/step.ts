/** `troupe step`: steps through a simulated run, interactively or with a script on stdin. */
import { setMaxListeners } from 'node:events'
import { createInterface } from 'node:readline'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { nextTurn } from '../../base/platform/event-loop.js'
import { shellOf } from '../../base/shell.js'
import type { RunSpec } from '../../cluster/sim/run.js'
import type { Stepper } from '../../cluster/sim/stepper/stepper.js'
import { replayLine } from '../../finders/replay-line.js'
import { saveTrace } from '../../kernel/trace/drivers/save.js'
import { ignoreAbandonedCalls } from '../../study/drivers/abandoned-calls.js'
import { exitCodes } from '../exit-codes.js'
import { planOf } from './sim.js'

export interface StepOptions {
  /** Default '1'. */
  readonly seed?: string
  readonly scenario?: string
  /** Path of a user's scenario module. */
  readonly scenarioFile?: string
  readonly strategy?: string
  readonly schedule?: string
  /** A file path, or JSON text. */
  readonly plan?: string
  readonly mutant?: readonly string[]
  readonly skipFaults?: readonly number[]
  /** A lesson's name, in place of a scenario. */
  readonly lesson?: string
  /** The lesson without its bug. */
  readonly fixed?: boolean
  readonly json?: boolean
}

/** Reads commands from stdin until its end or "quit". A script exits with 1 if any of its commands was refused. */
export async function step(options: StepOptions): Promise<number> {
  const { parseCommand, perform } = await import('../../cluster/sim/stepper/commands.js')
  const { formatResult } = await import('../../cluster/sim/stepper/format.js')
  // An actor's stop signal has many listeners, and here all actors are in one thread.
  setMaxListeners(0)
  ignoreAbandonedCalls()
  const stepper = options.lesson === undefined ? await simulation(options) : await lesson(options.lesson, options)
  const { json = false } = options
  const show = (value: object, text: string) =>
    void process.stdout.write(json ? `${JSON.stringify(value)}\n` : text === '' ? '' : `${text}\n`)
  const interactive = process.stdin.isTTY === true
  if (interactive) process.stderr.write('Paused before the first event. Type "list" for pending events or "help" for commands.\n')
  const lines = createInterface({ input: process.stdin, output: interactive ? process.stderr : undefined, prompt: 'step> ' })
  let refused = 0
  if (interactive) lines.prompt()
  for await (const line of lines) {
    try {
      // In a script, empty lines are skipped.
      if (interactive || line.trim() !== '') {
        const answer = await perform(stepper, parseCommand(line), saveTrace)
        show(answer, formatResult(answer))
        if (answer.type === 'quit') break
      }
    } catch (error) {
      const code = codeOf(error)
      if (code === undefined) throw error
      refused++
      show({ type: 'refused', code, message: messageOf(error) }, '')
      if (!json) process.stderr.write(`${messageOf(error)}\n`)
    }
    if (interactive) lines.prompt()
  }
  lines.close()
  await stepper.close()
  return refused > 0 && !interactive ? exitCodes.failed : exitCodes.ok
}

async function simulation(options: StepOptions): Promise<Stepper> {
  const { createStepper } = await import('../../cluster/sim/stepper/stepper.js')
  const { seed = '1', scenario, scenarioFile, strategy, schedule, plan, mutant, skipFaults: skip } = options
  const { checkerOf, executeRun } = await import('../../cluster/sim/run.js')
  const { steppableRun } = await import('../../cluster/sim/stepper/run-spec.js')
  if (strategy === 'directed' || strategy === 'exhaustive')
    throw new CodedError(
      'InvalidOption',
      `Cannot step through --strategy ${strategy}: it produces several runs. Use the options of the replay command printed for the failed run.`,
    )
  const own =
    scenarioFile === undefined ? undefined : await (await import('../../library/tasks/drivers/scenario-file.js')).loadScenario(scenarioFile)
  const spec: RunSpec = { seed, scenario, scenarioFile, strategy, plan: await planOf(plan), mutants: mutant, skip }
  const run = steppableRun(spec, { turn: nextTurn, scenario: own, replay: (stepped) => replayLine(stepped, shellOf(process)) })
  // The model checker's seed decides the order, where the timeline's only varies latencies.
  if (schedule !== undefined || (strategy === undefined && !(options.seed !== undefined && checkerOf(own))))
    return createStepper(run, { schedule: schedule ?? '' })
  // A strategy's decisions are known only afterwards. Run it once, and use its decisions as the schedule.
  return createStepper(run, { schedule: (await executeRun(spec, { turn: nextTurn, scenario: own })).deviations })
}

async function lesson(
  name: string,
  { seed, schedule, fixed, scenario, scenarioFile, strategy, plan, mutant, skipFaults }: StepOptions,
): Promise<Stepper> {
  for (const [option, value] of Object.entries({
    scenario,
    'scenario-file': scenarioFile,
    strategy,
    plan,
    mutant,
    'skip-faults': skipFaults,
  }))
    if (value !== undefined)
      throw new CodedError('InvalidOption', `Cannot use --${option} with --lesson: a lesson defines its own actors and bug`)
  const { stepLesson } = await import('../../study/run-lesson.js')
  const { loadLesson } = await import('../../study/drivers/lesson-files.js')
  return stepLesson(await loadLesson(name, fixed), { seed, schedule }, nextTurn, shellOf(process))
}
