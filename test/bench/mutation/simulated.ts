/** Decides for each mutant whether it already fails without faults, and if not, whether the simulator's search finds it in time. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { youngGenerationMb } from '../../../src/base/platform/job-pool.js'
import { mutantName, reachProbe } from './copy.js'

/** Each mutant leaves its own instance of the components in the process that ran it. */
const mutantsPerProcessMax = 10

/** A child process that runs trial.ts. */
class Trials {
  count = 0
  readonly #child
  readonly #exited
  #stderr = ''

  constructor(env = {}) {
    // The young generation has three semi-spaces, and is as large as in the threads of a user's search.
    const execArgv = ['--max-old-space-size=2048', `--max-semi-space-size=${youngGenerationMb / 3}`]
    const options = { execArgv, env: { ...process.env, ...env }, serialization: 'advanced' }
    this.#child = fork(new URL('./trial.js', import.meta.url), { ...options, stdio: ['ignore', 2, 'pipe', 'ipc'] })
    this.#child.stderr.on('data', (chunk) => (this.#stderr = `${this.#stderr}${chunk}`.slice(-4000)))
    this.#exited = Promise.all([once(this.#child, 'exit'), once(this.#child.stderr, 'close')]).then(([[, signal]]) => signal)
  }

  get isAlive() {
    return this.#child.connected
  }

  /** Resolves with the finished runs, and with whether the process ran out of time or crashed. */
  async run(request) {
    this.count++
    const results = []
    const done = Promise.withResolvers()
    const collect = (message) => (message === 'done' ? done.resolve(message) : results.push(message))
    this.#child.on('message', collect).send(request)
    const end = await Promise.race([done.promise, this.#exited])
    this.#child.off('message', collect)
    if (end === 'SIGKILL') throw new Error('A simulation was killed, perhaps because the machine has run out of memory')
    if (end === 'done' || end === 'SIGTERM') return { results, isOutOfTime: end === 'SIGTERM' }
    return { results, crash: /^\S*Error\b.*/m.exec(this.#stderr)?.[0] ?? `The process ended: ${this.#stderr.slice(-400)}` }
  }

  async close() {
    if (this.isAlive) this.#child.disconnect()
    await this.#exited
  }
}

/** Runs a request in a new process, which pays for its warm-up as a user's search does. */
export async function runCold(request, env) {
  const trials = new Trials(env)
  try {
    return await trials.run(request)
  } finally {
    await trials.close()
  }
}

const noFaults = { name: 'none', stage: 'sim', seed: '1', duration: '5s', steps: [] }
const calmRuns = [
  { scenario: 'storm', seed: '1', strategy: 'directed:0' },
  ...['contention', 'controllers'].map((scenario) => ({ scenario, seed: '1', plan: noFaults })),
]
export const searchRuns = Array.from({ length: 20_000 }, (_, i) => ({ scenario: 'everything', seed: String(i + 1), secondsMax: 120 }))

/** Runs the commit without a mutant, and records the cost of each run and the sites that it reaches. */
export async function reference(folder, seconds) {
  const record = async (runs, budget) => {
    const { results, isOutOfTime, crash } = await runCold({ folder, mutants: [reachProbe], runs, budget })
    if (isOutOfTime || crash) throw new Error(`The simulator does not work without a mutant: ${crash ?? 'it hangs'}`)
    return results
  }
  return { calm: await record(calmRuns, Number.POSITIVE_INFINITY), search: await record(searchRuns, seconds) }
}

/**
 * Selects the recorded runs that reach a mutant's site. Other runs would be the same with the mutant, so they are skipped, as are runs that
 * fail even without it. The CPU time of skipped runs still counts towards the budget, through `secondsBefore`.
 */
function runsThatReach({ id }, recorded) {
  let secondsBefore = 0
  return recorded.flatMap(({ spec, ok, cost, reached }) => {
    const run = ok && reached.includes(id) ? [{ ...spec, secondsBefore }] : []
    secondsBefore = run.length > 0 ? 0 : secondsBefore + cost
    return run
  })
}

/** Runs mutants without faults. The time of these runs is not scored, so several mutants share one warm process. */
export class CalmRuns {
  #trials: Trials | undefined

  /** Resolves with the outcome 'easy' if the mutant fails or hangs, and otherwise with undefined. */
  async try(folder, site, { calm }) {
    const secondsMax = 10 + 5 * Math.max(...calm.map(({ cost }) => cost))
    const runs = runsThatReach(site, calm).map((run) => ({ ...run, secondsMax }))
    if (runs.length === 0) return undefined
    if (!this.#trials?.isAlive || this.#trials.count >= mutantsPerProcessMax) {
      await this.close()
      this.#trials = new Trials()
    }
    const request = { folder, mutants: [mutantName(site)], runs, budget: Number.POSITIVE_INFINITY, endsAtFailure: true }
    const { results, isOutOfTime, crash } = await this.#trials.run(request)
    const message = isOutOfTime ? 'It hangs' : (crash ?? results.find(({ ok }) => !ok)?.message)
    return message === undefined ? undefined : { outcome: 'easy', message }
  }

  async close() {
    await this.#trials?.close()
  }
}

/** The outcome is 'found', 'survived', or 'unreached' if no run within the budget reaches the site. A run that never ends finds nothing. */
export async function searchFor(folder, site, { search }, budget) {
  const runs = runsThatReach(site, search)
  if (runs.length === 0) return { outcome: 'unreached' }
  const { results, crash } = await runCold({ folder, mutants: [mutantName(site)], runs, budget, endsAtFailure: true })
  const last = results.at(-1)
  if (crash) return { outcome: 'found', run: runs[results.length], message: crash, seconds: last?.seconds ?? 0 }
  if (last?.ok !== false || last.seconds > budget) return { outcome: 'survived', runs: results.length }
  return { outcome: 'found', run: last.spec, message: last.message, seconds: last.seconds }
}
