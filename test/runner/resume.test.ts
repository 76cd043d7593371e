import { execFileSync } from 'node:child_process'
import t from 'tap'
import { createScratchCheckout, testFile } from './scratch-checkout.js'

const { root, read, write, node } = createScratchCheckout(t)
const git = (...args) => execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], { cwd: root })
git('init', '--quiet')
git('commit', '--quiet', '--allow-empty', '--message', 'Start')

function resume() {
  const { status, output } = node(['test/run.mjs', '--resume', 'passed.tsv', 'unit/'], { TROUPE_REQUIRE_TOOLS: '1' })
  return { status, ran: [...output.matchAll(/^(?:ok|FAIL) +\S+ unit\/(\w+)/gm)].map(([, name]) => name).sort() }
}

t.test('a resumed run repeats what failed, was skipped or passed on another Node version', async (t) => {
  write('test/unit/good.test.ts', testFile('', 'true'))
  write('test/unit/broken.test.ts', testFile('', 'false'))
  write('test/unit/skipping.test.ts', "console.log('TAP version 14\\nok 1 # SKIP install x\\n1..1')")
  t.strictSame(resume(), { status: 1, ran: ['broken', 'good', 'skipping'] })
  t.strictSame(resume(), { status: 1, ran: ['broken', 'skipping'] })
  for (const name of ['broken', 'skipping']) write(`test/unit/${name}.test.ts`, testFile('', 'true'))
  t.strictSame(resume(), { status: 0, ran: ['broken', 'skipping'] })
  t.strictSame(resume(), { status: 0, ran: [] })
  write('passed.tsv', read('passed.tsv').replace(`good\t${process.version}`, 'good\tv1.0.0'))
  t.strictSame(resume(), { status: 0, ran: ['good'] })
})
