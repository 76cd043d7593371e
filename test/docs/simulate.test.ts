/**
 * Tests the simulator guide and `troupe sim`. The bug in the guide's first controller must be found and replayed with the printed command,
 * and the fixed controller must pass.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import t from 'tap'
import { codeBlocks, docExamples } from '../support/doc-examples.js'

const root = resolve(import.meta.dirname, '../../..')
const cli = join(root, 'dist/src/cli/main.js')
const sim = (...args: string[]) => spawnSync(process.execPath, [cli, 'sim', ...args], { cwd: root, encoding: 'utf8', timeout: 240_000 })
const hashIn = (text: string): string | undefined => /hash ([0-9a-f]{16})/.exec(text)?.[1]
t.setTimeout(600_000)

t.test('the guide finds the bug, replays it and verifies the fix', { timeout: 300_000 }, async (t) => {
  const { sh, js, block } = docExamples(t, 'docs/guides/simulate.md')
  const { stdout, stderr } = await sh(block('Find a bug', 'sh'), 6)
  const fragments = block('Find a bug', 'text').split(/\n|\.\.\./)
  for (const shown of fragments.filter(Boolean)) t.match(stderr + stdout, shown)
  const replayed = await sh(/^ {2}Replay: +(.*)$/m.exec(stdout)[1], 6)
  t.match(replayed.stdout, `hash ${hashIn(stdout)}`)
  t.match((await sh(block('Fix it', 'sh'))).stderr, '4 of 4 stale-view points passed')
  t.match((await sh(block('Write a scenario', 'sh'))).stderr, 'Outcome: passed')
  t.match((await js(block('Use it in a test', 'js'))).stdout, /^[1-9]\d* runs passed/)
})

t.test("the guide's test runs under seeds, replays, steps and measures", { timeout: 600_000 }, async (t) => {
  const { sh, block, dir } = docExamples(t, 'docs/guides/simulate.md')
  writeFileSync(join(dir, 'web.yaml'), codeBlocks('docs/guides/embed.md').find(({ file }) => file === 'web.yaml').text)
  const [seventh] = /seed 7 ended at [^']+/.exec((await sh(block('Write a test', 'sh'))).stdout)
  const replayed = await sh(block('Replay a failure', 'sh'))
  t.same(replayed.stdout.match(/seed \d+ ended at [^']+/g), [seventh])
  const { stdout, stderr } = await sh(block('Replay a failure', 'sh', 1))
  t.match(stderr, 'Outcome: passed')
  const single = await sh('troupe sim --scenario-file rollout.mjs --seed 7')
  t.match(single.stdout + stdout, /^seed 7 {2}ok {2}hash \w+ {2}(\d+) events.*the run ended without a failure\nevent \1 /ms)
  t.match((await sh(block('Measure over the seeds', 'sh'))).stdout, /^apiserver +\d+ ms {2}[.\d]{50}$/m)
  t.ok(readFileSync(join(root, 'docs/examples/simulate/delays.mjs'), 'utf8').trimEnd().split('\n').length <= 40)
})

t.test('the guide names both example files and quotes their current code', async (t) => {
  const guide = readFileSync(join(root, 'docs/guides/simulate.md'), 'utf8')
  for (const name of ['stale.mjs', 'fixed.mjs']) {
    t.ok(guide.includes(name))
    const [, body = ''] =
      /(async function reconcile[\s\S]*?\n}\n)/.exec(readFileSync(join(root, 'docs/examples/simulate', name), 'utf8')) ?? []
    t.ok(body.length > 0 && guide.includes(body), `the guide has the reconcile function of ${name}`)
  }
})

t.test('invalid scenarios and flags are rejected before a run starts', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'troupe-sim-'))
  t.teardown(() => rmSync(directory, { recursive: true }))
  const file = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text)
    return join(directory, name)
  }
  const ofScheduler = JSON.stringify({ name: 'p', duration: '1s', steps: [{ fault: { type: 'kill', actors: 'scheduler' } }] })
  for (const [args, code, message] of [
    [['--scenario-file', join(directory, 'none.mjs')], 8, /file not found/],
    [['--scenario-file', file('a.mjs', 'export const x = 1\n')], 8, /must export `test`, `scenario` or `run`, but exports x/],
    [['--scenario-file', file('b.mjs', 'export const scenario = {}\n')], 8, /must have a function `run\(sim\)`/],
    [['--scenario-file', file('c.mjs', 'this is no module\n')], 8, /Cannot load the scenario/],
    [['--strategy', 'fast'], 2, /available strategies: random, .*directed, exhaustive/],
    [['--target', 'apiserver'], 2, /Cannot use --target/],
    [['--plan', join(directory, 'none.yaml')], 8, /Cannot read ".*none.yaml" \(the plan\): there is no such file/],
    [['--plan', ofScheduler], 2, /"crashes" has fixed faults/],
    [
      ['--scenario', 'store', '--plan', ofScheduler],
      2,
      /contains "scheduler", which matches no actor; available actors: store-1, store-2, store-3/,
    ],
    [['--scenario', 'store', '--seeds', '2', '--plan', ofScheduler], 2, /contains "scheduler", which matches no actor/],
    [['--seeds', '0'], 2, /Cannot use --seeds: it must be at least 1/],
  ] as const) {
    const { status, stdout, stderr } = sim(...args)
    t.equal(status, code, `${args.join(' ')}: ${stderr}`)
    t.match(stderr, message)
    t.equal(stdout, '')
  }
  if (!process.features || !('typescript' in process.features)) {
    const { status, stderr } = sim('--scenario-file', file('d.ts', 'export const x: number = 1\n'))
    t.equal(status, 8)
    t.match(stderr, /does not run TypeScript/)
  }
})

t.test('Ctrl-C stops a sweep and prints a summary', { timeout: 120_000 }, async (t) => {
  const child = spawn(process.execPath, [cli, 'sim', '--scenario', 'election', '--seeds', '1000000', '--verbose'], { cwd: root })
  let said = ''
  child.stderr.on('data', (text: Buffer) => {
    said += text
  })
  child.stdout.once('data', () => child.kill('SIGINT'))
  const [code] = await once(child, 'close')
  t.equal(code, 130)
  t.match(said, /\d+ seeds in .* 0 failed/)
})

t.test('coverage goes to stdout as tables, and into a file as JSON', { timeout: 120_000 }, async (t) => {
  const { status, stdout } = sim('--scenario', 'election', '--coverage')
  t.equal(status, 0)
  t.match(stdout, /^ROLE +STATE +MESSAGE +DELIVERED$/m)
  t.match(stdout, /^store-replica +leader +raft appendResponse +\d+$/m)
  t.match(stdout, /^NEVER DELIVERED TO/m)
  const directory = mkdtempSync(join(tmpdir(), 'troupe-sim-'))
  t.teardown(() => rmSync(directory, { recursive: true }))
  const where = join(directory, 'coverage.json')
  t.equal(sim('--scenario', 'election', '--seeds', '2', '--coverage', where).status, 0)
  t.ok(existsSync(where))
  t.ok(Object.keys((JSON.parse(readFileSync(where, 'utf8')) as { delivered: object }).delivered).length > 5)
})
