import { join } from 'node:path'
import { transformSync } from 'esbuild'
import t from 'tap'
import { runFile } from './run-file.js'
import { summarize } from './summary.js'

const printing = (tap, code = 0) => `console.log(${JSON.stringify(`TAP version 14\n${tap}`)}); process.exitCode = ${code}`

t.test('a file passes only if it asserts, finishes its plan and exits 0', async (t) => {
  const root = t.testdir({
    'good.test.js': printing('ok 1\nok 2 - b # SKIP install x\n1..2'),
    'failing.test.js': printing('not ok 1 - wrong\n1..1'),
    'crashed.test.js': printing('ok 1\n1..1', 3),
    'unfinished.test.js': printing('ok 1'),
    'empty.test.js': '',
  })
  for (const file of ['failing', 'crashed', 'unfinished', 'empty']) t.equal(summarize([await runFile(root, file)], false).ok, false, file)
  const good = await runFile(root, 'good')
  t.strictSame(summarize([good], false), { ok: true, text: '\n1 skipped: install x\n  in good\n1 passed, 0 failed, 1 skipped' })
  t.equal(summarize([good], true).ok, false, 'a skip fails where tools are required')
})

t.test('a file that does not exit is reported with its open handles', async (t) => {
  const root = t.testdir({
    'package.json': '{"type":"module"}',
    'leaking.test.js': `import { createServer } from 'node:net'
      import t from 'tap'
      const server = createServer().listen(0, '127.0.0.1', () => {
        t.timeout()
        server.close()
      })
      t.pass()`,
  })
  t.match((await runFile(root, 'leaking')).failures.join('\n'), /timeout![\s\S]*open handle: {"type":"Server"/)
})

t.test('a file fails when a cluster logs a crash that the file did not declare', async (t) => {
  const logging = (
    ...lines
  ) => `require('node:fs').appendFileSync(process.env.TROUPE_CRASH_LOG, ${JSON.stringify(lines.map((line) => `${JSON.stringify(line)}\n`).join(''))})
    ${printing('ok 1\n1..1')}`
  const crash = { actor: 'dns', type: 'crashed', message: 'boom' }
  const root = t.testdir({
    'package.json': '{}',
    'undeclared.test.js': logging({ expected: '^scheduler' }, crash),
    'declared.test.js': logging({ expected: '^dns crashed' }, crash),
  })
  t.match((await runFile(root, 'undeclared')).failures, [/dns crashed: boom/])
  t.strictSame((await runFile(root, 'declared')).failures, [])
})

t.test('a failure names its line in the source, and other positions stay as they are', async (t) => {
  const source = "import t from 'tap'\ntype Removed = 1\n\n\nt.equal(1, 2, 'at missing.js:7:1')\n"
  const { code, map } = transformSync(source, { loader: 'ts', sourcefile: 'mapped.test.ts', sourcemap: 'external' })
  const root = t.testdir({ 'package.json': '{"type":"module"}', 'mapped.test.js': code, 'mapped.test.js.map': map })
  t.match((await runFile(root, 'mapped')).failures, [/^at missing\.js:7:1 \(\S*mapped\.test\.ts:5:3\)/])
})

t.test('the reference data is optional only where its folder is absent', async (t) => {
  const root = t.testdir({
    'package.json': '{"type":"module"}',
    'reading.test.js': `import t from 'tap'
      const { noReference, referenceJson } = await import(${JSON.stringify(new URL('../kubernetes/api/reference.js', import.meta.url))})
      t.test('reads', { skip: noReference }, async (t) => t.ok(referenceJson('a.json')))`,
    fork: { checkout: {} },
    incomplete: { checkout: {}, shared: {} },
    complete: { checkout: {}, shared: { 'a.json': '{}' } },
  })
  const runIn = async (folder) => {
    const before = process.cwd()
    process.chdir(join(root, folder, 'checkout'))
    return summarize([await runFile(root, 'reading').finally(() => process.chdir(before))], true)
  }
  delete process.env.TROUPE_REFERENCE
  t.match(await runIn('fork'), { ok: true, text: /1 skipped: reference data is missing.*\n {2}in reading/ })
  t.match(await runIn('complete'), { ok: true, text: '1 passed, 0 failed, 0 skipped' })
  t.match(await runIn('incomplete'), { ok: false, text: /a\.json/ })
  process.env.TROUPE_REFERENCE = 'mistyped'
  t.match(await runIn('fork'), { ok: false, text: /mistyped/ })
})
