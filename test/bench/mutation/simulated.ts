/** Decides for each mutant whether it already fails without faults, and if not, whether the simulator's search finds it in time. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mutantName, reachProbe } from './copy.js'

const budgetSeconds = 60
/** A process that finishes no run for this long is taken to be in an endless loop. */
const silenceMsMax = 120_000

/** Runs simulations in a child process. Resolves with the finished runs, and with whether the process hung or crashed. */
async function simulate(folder, mutant, runs, budget) {
  const child = fork(new URL('./trial.js', import.meta.url), {
    execArgv: ['--max-old-space-size=2048'],
    stdio: ['ignore', 2, 'pipe', 'ipc'],
  })
  const results = []
  let [stderr, hasHung] = ['', false]
  const watchdog = setTimeout(() => (hasHung = child.kill('SIGKILL')), silenceMsMax)
  child.stderr.on('data', (chunk) => (stderr = `${stderr}${chunk}`.slice(-4000)))
  child.on('message', (result) => results.push(result) && watchdog.refresh())
  child.send({ folder, mutant, runs, budget })
  const [code] = await once(child, 'close')
  clearTimeout(watchdog)
  return { results, hasHung, crash: code === 0 || hasHung ? undefined : (/^\S*Error\b.*/m.exec(stderr)?.[0] ?? stderr.slice(-400)) }
}

const noFaults = { name: 'none', stage: 'sim', seed: '1', duration: '5s', steps: [] }

/** Runs the commit without a mutant, and records the cost of each run and the sites that it reaches. */
export async function reference(folder) {
  const calm = [
    { scenario: 'storm', seed: '1', strategy: 'directed:0' },
    ...['contention', 'controllers'].map((scenario) => ({ scenario, seed: '1', plan: noFaults })),
  ]
  const search = Array.from({ length: 2_000 }, (_, i) => ({ scenario: 'everything', seed: String(i + 1) }))
  const record = async (runs, budget) => {
    const { results, hasHung, crash } = await simulate(folder, reachProbe, runs, budget)
    if (hasHung || crash) throw new Error(`The simulator does not work without a mutant: ${crash ?? 'it hangs'}`)
    return results
  }
  return { calm: await record(calm, Number.MAX_VALUE), search: await record(search, budgetSeconds) }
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

/** The outcome is 'easy' (it fails without faults), 'found', 'hung', 'survived' or 'unreached'. */
export async function tryMutant(folder, site, { calm, search }) {
  const attempt = async (recorded, budget) => {
    const runs = runsThatReach(site, recorded)
    if (runs.length === 0) return { outcome: 'unreached' }
    const { results, hasHung, crash } = await simulate(folder, mutantName(site), runs, budget)
    const last = results.at(-1)
    if (hasHung) return { outcome: 'hung', run: runs[results.length] }
    if (crash) return { outcome: 'found', run: runs[results.length], message: crash, seconds: last?.seconds ?? 0 }
    if (last?.ok !== false || last.seconds > budget) return { outcome: 'survived' }
    return { outcome: 'found', run: last.spec, message: last.message, seconds: last.seconds }
  }
  const first = await attempt(calm, Number.MAX_VALUE)
  return first.outcome === 'found' || first.outcome === 'hung' ? { ...first, outcome: 'easy' } : attempt(search, budgetSeconds)
}
