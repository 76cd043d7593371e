/**
 * `npm run oracle`: compares Troupe with the Kubernetes binaries in TROUPE_UPSTREAM_BIN, Helm or Go. test/oracle/README.md has the
 * options.
 */
import { parseArgs } from 'node:util'
import { noReference } from '../kubernetes/api/reference.js'
import { compareCharts } from './charts/part.js'
import { compare, type Score } from './compare.js'
import { startPlanes } from './controllers/planes.js'
import { compareControllers, namesOf, sequenceNamed } from './controllers/sequences.js'
import { compareGitOps } from './gitops/part.js'
import { runPods } from './pods/part.js'
import { caseNamed, casesOf } from './seeded/cases.js'
import { knownReasonOf } from './seeded/known.js'
import { compareMutations } from './seeded/mutations.js'
import { prepare, samplesOf } from './seeded/samples.js'
import { compareSequences } from './seeded/sequences.js'
import { noOracle, Servers } from './servers.js'
import { compareX509 } from './x509/part.js'

type Scores = Record<string, Score>

type Options = ReturnType<typeof parseOptions>
interface Result {
  readonly release: string
  readonly scores: Scores
}

const allParts = ['recorded', 'mutations', 'sequences', 'controllers', 'pods']
/** These parts wait for running components, whose results can vary. */
const liveParts = ['controllers', 'pods']
/** These parts run alone, with their own options, and need no Kubernetes binaries. */
const separateParts = new Map(Object.entries({ charts: compareCharts, gitops: compareGitOps, x509: compareX509 }))

function parseOptions() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      json: { type: 'boolean' },
      seed: { type: 'string' },
      count: { type: 'string' },
      case: { type: 'string', multiple: true },
      self: { type: 'boolean' },
      quick: { type: 'boolean' },
    },
  })
  const unknown = positionals.find((part) => !allParts.includes(part))
  if (separateParts.has(unknown)) throw new Error(`${unknown} must be the first argument, and the only part`)
  if (unknown) throw new Error(`"${unknown}" is not one of ${[...allParts, ...separateParts.keys()].join(', ')}`)
  if (!/^[1-9]\d*$/.test(values.count ?? '1')) throw new Error(`--count must be a positive whole number, not "${values.count}"`)
  if (values.case && (values.seed || values.count)) throw new Error('--case cannot be combined with --seed or --count')
  if (String(positionals) === 'recorded' && (values.case || values.seed || values.count))
    throw new Error('the recorded requests have no --case, --seed or --count')
  const parts = positionals.length > 0 ? positionals : allParts
  if ((values.self || values.quick) && !parts.every((part) => liveParts.includes(part)))
    throw new Error(`--self and --quick apply only to ${liveParts.join(' and ')}`)
  return { ...values, parts }
}

async function runControllers(servers: Servers, options: Options): Promise<Result> {
  const sequences = (options.case ?? namesOf(options.seed ?? '1', Number(options.count ?? 100))).map(sequenceNamed)
  const { release, upstream, troupe, stop } = await startPlanes(servers)
  const onResult = (name: string, text?: string): void =>
    console.error(`${name} ${text ? `differs: ${text.split('\n').at(-1).slice(0, 200)}` : 'agrees'}`)
  const planes = [upstream, options.self ? upstream : troupe]
  const controllers = await compareControllers(planes, sequences, { isQuick: options.quick || options.self, onResult }).finally(stop)
  servers.check()
  return { release, scores: { controllers } }
}

/** Each part gets new servers, because the recorded requests leave webhooks and default classes behind. */
async function runPart(part: string, options: Options): Promise<Result> {
  if (part === 'pods') return runPods(options)
  const servers = new Servers()
  const interrupt = (): void => void servers.stop().finally(() => process.exit(2))
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt)
  try {
    if (part === 'controllers') return await runControllers(servers, options)
    const { release, version, ...both } = await servers.start()
    if (part === 'recorded') return { release, scores: await compare(both) }
    const samples = samplesOf(version)
    const count = Number(options.count ?? (part === 'mutations' ? 100 : 5))
    const cases = options.case?.map((name) => caseNamed(samples, name)) ?? casesOf(samples, options.seed ?? '1', count)
    await Promise.all([prepare(both.upstream, samples), prepare(both.troupe, samples)])
    if (part === 'mutations') return { release, scores: await compareMutations(both, cases) }
    return { release, scores: { sequences: await compareSequences(both, cases, samples) } }
  } finally {
    await servers.stop()
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  }
}

function print(release: string, scores: Scores, candidate: string): void {
  for (const [area, { different }] of Object.entries(scores))
    for (const { name, text } of different) {
      const reason = knownReasonOf(text)
      console.log(`${area}: ${name}${reason ? ` (known: ${reason})` : ''}\n${text.replace(/^(.{0,600}).*/gm, '    $1')}`)
    }
  console.log(`\nThe same as Kubernetes ${release} (differences above are upstream → ${candidate}):`)
  for (const [area, { compared, different, replayed = [] }] of Object.entries(scores)) {
    const same = compared - different.length
    if (compared > 0) console.log(`${area.padEnd(11)} ${same} of ${compared} (${Math.floor((1000 * same) / compared) / 10} %)`)
    if (replayed.length > 0) console.log(`  ${replayed.length} of them only in a replay, where upstream varies too: ${replayed.join(' ')}`)
  }
}

function hasFailed({ status, message, invalid, valid, panic, sequences, controllers, pods, simulated, cleanup }: Scores): boolean {
  if (controllers?.different.length > 0) return true
  if (status && (status.different.length > 0 || message.different.length > message.compared * 0.005)) return true
  return [invalid, valid, panic, sequences, pods, simulated, cleanup].some((score) =>
    score?.different.some(({ text }) => !knownReasonOf(text)),
  )
}

async function compareWithUpstream(): Promise<boolean> {
  const options = parseOptions()
  const missing = noOracle || (options.parts.includes('recorded') && noReference)
  if (missing) throw new Error(String(missing))
  const results = []
  for (const part of options.parts) results.push(await runPart(part, options))
  const [{ release }] = results
  const scores: Scores = Object.assign({}, ...results.map((result) => result.scores))
  if (Object.values(scores).every(({ compared }) => compared === 0)) throw new Error('a kind that is not stored has no sequences')
  if (options.json) console.log(JSON.stringify({ release, ...scores }))
  else print(release, scores, options.self ? 'upstream' : 'Troupe')
  return !hasFailed(scores)
}

try {
  const [part, ...args] = process.argv.slice(2)
  const hasPassed = await (separateParts.get(part) ?? compareWithUpstream)(args)
  process.exitCode = hasPassed ? 0 : 1
} catch (error) {
  console.error(`Cannot compare: ${(error as Error).message}`)
  process.exitCode = 2
}
