/** `troupe study`, `troupe step` with piped input, and `troupe sim --log`. */
import { execFile } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { executeRun } from '../../src/cluster/sim/run.js'
import { parseTrace } from '../../src/kernel/trace/file.js'
import { firstSeed } from '../support/seeds.js'

const main = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))
let folder = ''
t.before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'troupe-study-'))
})
t.teardown(() => rm(folder, { recursive: true }))

function troupe(words: readonly string[], input = ''): Promise<{ code: number; stdout: string; stderr: string }> {
  return new Promise((resolve) => {
    const child = execFile(process.execPath, [main, ...words], { maxBuffer: 1 << 26 }, (error, stdout, stderr) =>
      resolve({ code: typeof error?.code === 'number' ? error.code : 0, stdout, stderr }),
    )
    child.stdin?.end(input)
  })
}

t.test('lessons can be listed and run, and the exit code is the verdict', { timeout: 120_000 }, async (t) => {
  const listed = await troupe(['study', 'list', '--json'])
  t.ok((JSON.parse(listed.stdout) as unknown[]).length >= 8)
  const [buggy, fixed, unknown] = await Promise.all([
    troupe(['study', 'run', 'mutual-call']),
    troupe(['study', 'run', 'mutual-call', '--fixed', '--json']),
    troupe(['study', 'run', 'mutual-fall']),
  ])
  t.equal(buggy.code, 6)
  t.match(
    buggy.stdout,
    /verdict: FAILED\nInvariant "NoDeadlock"[\s\S]*question: There is no explicit lock[\s\S]*debug: troupe step --lesson mutual-call\n/,
  )
  t.equal(fixed.code, 0)
  t.match(JSON.parse(fixed.stdout), { outcome: 'passed', fixed: true, lesson: 'mutual-call' })
  t.equal(unknown.code, 2)
  t.match(unknown.stderr, /Unknown lesson "mutual-fall"; available lessons: lost-update/)
})

t.test("a lesson's trace is written, and its diagram printed", { timeout: 120_000 }, async (t) => {
  const file = join(folder, 'lesson.ndjson')
  const [drawn, repaired, traced, refused] = await Promise.all([
    troupe(['study', 'diagram', 'mutual-call']),
    troupe(['study', 'diagram', 'mutual-call', '--fixed']),
    troupe(['study', 'run', 'mutual-call', '--trace', file]),
    troupe(['study', 'run', 'mutual-call', '--trace', join(folder, 'lesson.doc')]),
  ])
  t.match(drawn.stdout, /^sequenceDiagram\n[\s\S]*violation: Invariant .*NoDeadlock/)
  t.match(repaired.stdout, /^sequenceDiagram\n/)
  t.notMatch(repaired.stdout, /violation/)
  t.equal(traced.code, 6)
  t.ok(parseTrace(await readFile(file, 'utf8')).records.some(({ kind }) => kind === 'violation'))
  t.equal(refused.code, 2)
  t.equal(refused.stdout, '')
})

t.test('study check prints a command that replays its failure, and keeps to a budget', { timeout: 120_000 }, async (t) => {
  await troupe(['study', 'copy', 'lost-update', folder])
  const file = join(folder, 'lost-update.mjs')
  const check = (...words) => troupe(['study', 'check', file, ...words])
  const found = JSON.parse((await check('--json')).stdout)
  const replayed = await check(...found.replay.replace(/.*(?=--seed)|'/g, '').split(' '), '--json')
  t.same([replayed.code, JSON.parse(replayed.stdout).counterexample], [6, found.counterexample])
  for (const words of ['--seed 2', '--budget 0', '--budget 1s --schedule +1', '--schedule nothing', '--schedule +999'])
    t.equal((await check(...words.split(' '))).code, 2, words)
  await writeFile(file, `${await readFile(file, 'utf8')}\nfor (;;);`)
  t.match(await check('--budget', '1ms'), {
    code: 7,
    stdout: /^Outcome: inconclusive \(The time budget/m,
    stderr: /^The code has been blocked for \d+ s/,
  })
})

t.test('troupe step reads commands from a pipe', { timeout: 120_000 }, async (t) => {
  const file = join(folder, 'run.ndjson')
  const script = ['list', 'step 3', 'run-to violation', 'fork other', 'back 5', 'where', `trace ${file}`, 'quit'].join('\n')
  const { code, stdout } = await troupe(['step', '--lesson', 'aba', '--json'], `${script}\n`)
  t.equal(code, 0)
  const answers = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { readonly type: string; readonly place?: { readonly branch: string; readonly events: number } })
  t.same(
    answers.map(({ type }) => type),
    ['list', 'moved', 'moved', 'where', 'moved', 'where', 'trace', 'quit'],
  )
  t.equal(answers[5]?.place?.branch, 'other')
  t.equal(answers[5]?.place?.events, (answers[3]?.place?.events ?? 0) - 5)
  const trace = parseTrace(await readFile(file, 'utf8'))
  t.ok(trace.records.length > 0)

  const refused = await troupe(['step', '--lesson', 'mutual-call'], `leap\nstep\ntrace ${join(folder, 'run.doc')}\n`)
  t.equal(refused.code, 1)
  t.match(refused.stderr, /unknown name "leap"[\s\S]*must end in/)
  t.match(refused.stdout, /^event 1 /m, 'the valid command still runs')
  const wrong = await troupe(['step', '--lesson', 'mutual-call', '--mutant', 'votes-twice'])
  t.equal(wrong.code, 2)
})

t.test("a run's log is printed in columns, or as JSON lines", { timeout: 600_000 }, async (t) => {
  const { seed } = await firstSeed(
    'a second vote',
    (seed) => executeRun({ seed, scenario: 'store', mutants: ['votes-twice'] }, { turn: nextTurn }),
    ({ message }) => message.startsWith('VoteOnce'),
  )
  const words = ['sim', '--seed', seed, '--scenario', 'store', '--mutant', 'votes-twice', '--log']
  const [columns, ndjson, many] = await Promise.all([
    troupe([...words, 'columns']),
    troupe([...words, 'ndjson', '--json']),
    troupe([...words, 'columns', '--seeds', '2']),
  ])
  t.equal(columns.code, 6)
  t.match(columns.stdout, /store-2[\s\S]*\* violation: VoteOnce[\s\S]*seed \d+ {2}FAILED/)
  const lines = ndjson.stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { readonly actor?: string; readonly text?: string; readonly outcome?: string })
  t.equal(lines.at(-1)?.outcome, 'failed')
  t.ok(lines.some(({ actor, text }) => /^store-\d$/.test(actor ?? '') && text?.startsWith('violation')))
  t.ok(lines.some(({ actor, text }) => actor === 'supervisor' && text?.includes('running')))
  t.equal(many.code, 2)
})

t.test('study check visits every state with --strategy exhaustive', { timeout: 300_000 }, async (t) => {
  await troupe(['study', 'copy', 'lost-update', join(folder, 'exhaustive')])
  const check = (...flags) => troupe(['study', 'check', join(folder, 'exhaustive', 'lost-update.mjs'), ...flags])
  const found = await check('--strategy', 'exhaustive', '--json')
  const { summary, counterexample } = JSON.parse(found.stdout)
  t.match(
    { code: found.code, summary, counterexample },
    { code: 6, summary: /^Visited \d+ states/, counterexample: { message: 'NoLostUpdate' } },
  )
  t.equal((await check('--schedule', counterexample.schedule)).code, 6)
  t.match(await check('--strategy', 'exhaustive', '--states', '2'), { code: 7, stdout: 'limit of states' })
  t.notMatch((await check('--no-shrink')).stdout, 'Shrunk')
  for (const flags of ['--states 2', '--strategy exhaustive --budget 1s', '--strategy exhaustive --no-shrink', '--strategy pct'])
    t.equal((await check(...flags.split(' '))).code, 2, flags)
})
