/**
 * Scores `troupe why` and the check of manifests on seeded changes to one field of working applications. test/bench/methods.md has the method.
 * Run it as root, in the checkout's root. It needs Go 1.27, docker-registry and the tools of the oci runtime.
 *
 *   node dist/test/bench/broken-fields/main.js --results FOLDER [--seed 1] [--count 40] [--harmless-share 1] [--steps STEP,...]
 *     [--only ID,...] [--labels-only] GROUP...
 *
 * Each GROUP is a folder with APPLICATION/manifests.yaml, and optionally APPLICATION/surroundings.yaml. FOLDER keeps the labels, the
 * changed manifests and the answers of each version of Troupe, and a second start continues there. `--only` takes ids of changes, or names
 * of applications. The program prints each failure and false alarm on stderr, and a JSON line of figures for each group on stdout.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { stringify } from 'yaml'
import { blockerLines } from '../../../src/kubernetes/why/format.js'
import { checkManifests } from '../../../src/library/sim.js'
import { isolated, missingForOci } from '../../support/oci.js'
import { missingRegistry } from '../../support/registry.js'
import { machine } from '../report.js'
import { type Application, applicationsIn, type Manifest } from './applications.js'
import { type Change, describeChange, withChange } from './changes.js'
import type { Answer, Observation } from './live.js'
import { changesOf, isScored, type Options, resultsOf } from './results.js'
import { type Checked, newRemarks, type Remark, scoreAnswer } from './scoring.js'

const text = { type: 'string' } as const
const { values, positionals: groups } = parseArgs({
  options: { results: text, seed: text, count: text, 'harmless-share': text, steps: text, only: text, 'labels-only': { type: 'boolean' } },
  allowPositionals: true,
})
const [count, harmlessShare] = [Number(values.count ?? 40), Number(values['harmless-share'] ?? 1)]
if (!values.results || groups.length === 0) throw new Error('Give --results FOLDER and at least one folder of applications')
if (!Number.isInteger(count) || count < 0) throw new Error('--count must be a whole number')
if (!(harmlessShare >= 0 && harmlessShare <= 1)) throw new Error('--harmless-share must be from 0 to 1')
const missing = missingForOci() || missingRegistry
if (missing) throw new Error(missing)

const git = (...args: string[]) => execFileSync('git', args, { encoding: 'utf8', maxBuffer: 2 ** 28 }).trim()
const hashOf = (content: string) => createHash('sha256').update(content).digest('hex').slice(0, 8)
const edits = git('diff', 'HEAD', '--', 'src')
const options: Options = {
  seed: values.seed ?? '1',
  count,
  harmlessShare,
  only: values.only?.split(',') ?? [],
  isLabelsOnly: values['labels-only'] ?? false,
  folder: resolve(values.results),
  build: git('log', '-1', '--format=%h', '--', 'src') + (edits && `-${hashOf(edits)}`),
  programFile: resolve(values.results, 'stand-in'),
}
const { base, labels, ofBuild } = resultsOf(options)
const print = (line: string) => process.stderr.write(`${line}\n`)
const observed = (saved: typeof labels, name: string): Promise<Observation> =>
  saved(name, () => Promise.reject(new Error(`The result ${name} is missing`)))

function runTrials(group: string, { name }: Application): void {
  const { args, remove } = isolated('root', new URL('trials.js', import.meta.url))
  const { status } = spawnSync('unshare', [...args, resolve(group), name, JSON.stringify(options)], { stdio: 'inherit' })
  remove()
  if (status !== 0) throw new Error(`The trials of ${name} did not finish`)
}

function check(id: string, objects: readonly Manifest[]): Promise<Checked> {
  return ofBuild(`check-${values.steps ?? 'all'}-${id}`, async () => {
    const file = join(base, 'manifests', `${id}.yaml`)
    mkdirSync(join(base, 'manifests'), { recursive: true })
    writeFileSync(file, objects.map((object) => stringify(object, { version: '1.1' })).join('---\n'))
    const { outcome, findings, notes } = await checkManifests(file, { seeds: 1, ...(values.steps && { steps: values.steps.split(',') }) })
    const brief = ({ id, message }: Remark) => ({ id, message })
    return { outcome, findings: findings.map(brief), notes: notes.map(brief) }
  })
}

const remarkLines = (type: string, remarks: readonly Remark[]) => remarks.map(({ id, message }) => `  check, ${type} ${id}: ${message}`)
const answerLines = ({ asked, explanation, error }: Answer) => [
  `  why ${asked}: ${error ?? ''}`,
  ...(explanation ? blockerLines(explanation) : []).map(({ depth, text }) => `    ${'  '.repeat(depth)}${text}`),
]

/** Returns the names of the figures that the change counts towards, and the lines that describe it. */
async function scoreChange({ name, objects }: Application, change: Change): Promise<{ counts: string[]; lines: string[] }> {
  const first = await observed(labels, change.id)
  if (options.isLabelsOnly || !isScored(change, first, options)) return { counts: [first.label], lines: [] }
  const { label, symptom, evidence, answers } = await observed(ofBuild, `live-${change.id}`)
  if (label !== first.label) return { counts: ['unstable'], lines: [`  ${first.label}, then ${label}: ${evidence ?? first.evidence}`] }
  const unchanged = (await observed(ofBuild, `live-${name}`)).answers
  const changedObjects = withChange(objects, change)
  const changed = { change, before: objects[change.index] as Manifest, after: changedObjects[change.index] as Manifest }
  const { findings, notes } = newRemarks(await check(change.id, changedObjects), await check(name, objects), changed)
  const remarks = [...remarkLines('finding', findings), ...remarkLines('note', notes)]
  const checked = findings.length > 0 ? 'finding' : notes.length > 0 ? 'note' : 'silent'
  if (label === 'harmless') {
    const stuck = answers.filter(({ explanation }) => explanation?.stuck)
    const isOld = stuck.every(({ asked }) => unchanged.some((one) => one.asked === asked && one.explanation?.stuck))
    const ofWhy = isOld ? 'false alarm of why, as without the change' : 'false alarm of why'
    const alarms = [...(stuck.length > 0 ? [ofWhy] : []), ...(checked === 'finding' ? ['false alarm of check'] : [])]
    const counts = [label, 'harmless and scored', ...alarms, ...(checked === 'note' ? ['harmless with a note'] : [])]
    return { counts, lines: [...stuck.flatMap(answerLines), ...remarks] }
  }
  const answer = answers[0] as Answer
  const scores = [`why: ${scoreAnswer(answer, unchanged, changed)}`, `check: ${checked}`]
  return {
    counts: [label, `${symptom}`, ...scores, ...scores.map((score) => `${symptom}, ${score}`)],
    lines: [`  seen: ${evidence}`, ...answerLines(answer), ...remarks],
  }
}

async function scoreGroup(group: string): Promise<void> {
  const figures: Record<string, number> = {}
  const add = (name: string) => (figures[name] = (figures[name] ?? 0) + 1)
  for (const application of applicationsIn(group)) {
    const { name, objects } = application
    const changes = changesOf(application, options)
    if (changes.length === 0 && options.only.length > 0 && !options.only.includes(name)) continue
    const version = hashOf(JSON.stringify(application))
    if ((await labels(name, () => version)) !== version) throw new Error(`${base} holds the labels of other manifests of ${name}`)
    runTrials(group, application)
    for (const answer of (await observed(ofBuild, `live-${name}`)).answers.filter(({ explanation }) => explanation?.stuck)) {
      add('false alarm of why without a change')
      print([`The unchanged ${name} is reported as stuck`, ...answerLines(answer)].join('\n'))
    }
    for (const change of changes) {
      const { counts, lines } = await scoreChange(application, change)
      counts.forEach(add)
      if (lines.length > 0) print([`${describeChange(objects, change)} [${counts.slice(0, 4).join('; ')}]`, ...lines].join('\n'))
    }
  }
  const sorted = Object.fromEntries(Object.entries(figures).sort())
  process.stdout.write(`${JSON.stringify({ group, seed: options.seed, build: options.build, ...sorted })}\n`)
  if (!figures['unstable']) return
  print(`${figures['unstable']} changes got different labels in two installations, and are not scored`)
  process.exitCode = 1
}

if (!existsSync(options.programFile)) {
  const build = ['build', '-trimpath', '-ldflags=-s', '-o', options.programFile, 'test/bench/broken-fields/stand-in.go']
  execFileSync(process.env['TROUPE_GO'] ?? 'go', build, { env: { ...process.env, CGO_ENABLED: '0' }, stdio: 'inherit' })
}
process.stdout.write(`${JSON.stringify({ machine: machine() })}\n`)
for (const group of groups) await scoreGroup(group)
