/** Runs the two-phase commit of the actors guide as typed. */
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'

const timeout = 240_000
t.setTimeout(timeout)
const { dir, sh, block } = docExamples(t, 'docs/guides/actors.md')
const outside = mkdtempSync(join(tmpdir(), 'troupe-no-project-'))
t.teardown(() => rmSync(outside, { recursive: true }))
for (const file of ['commit.mjs', 'crash.mjs']) copyFileSync(join(dir, file), join(outside, file))
const shOutside = (script, code) => sh(`cd '${outside}'\n${script}`, code)

t.test('the search finds the blocking case, outside any project', { timeout }, async (t) => {
  const { stdout } = await shOutside(block('Search for a failure', 'sh'), 6)
  const blocked = stdout.match(/Blocked: prepared,prepared,prepared/g).length
  t.ok(blocked < 15, `${blocked} of 30 seeds block`)
  t.notMatch(stdout, 'disagree')
  const [, seed] = /Run: +seed (\d+) +FAILED/.exec(stdout)
  const read = await shOutside(block('Read the trace', 'sh').replaceAll('--seed 18', `--seed ${seed}`))
  t.match(read.stderr, 'Blocked: prepared,prepared,prepared')
  t.match(read.stdout, /"state": ?"prepared"/)
  t.match(readFileSync(join(outside, 'blocked.html'), 'utf8'), '<title>Two-phase commit')
})

t.test('it blocks and recovers on threads too', { timeout }, async (t) => {
  t.has(await sh('node run.mjs'), { stdout: block('Reproduce it on threads', 'text'), stderr: '' })
})

t.test('the two repairs end as described', { timeout }, async (t) => {
  const source = readFileSync(join(dir, 'commit.mjs'), 'utf8')
  const search = (from, to, code) => {
    writeFileSync(join(outside, 'commit.mjs'), source.replace(from, to))
    return shOutside(block('Search for a failure', 'sh'), code)
  }
  await search("'temporary'", "'permanent'", 0)
  const { stdout } = await search(/for \(const other of others\).*/, "storage.set('state', 'aborted')", 6)
  t.match(stdout, 'Participants disagree')
  t.notMatch(stdout, 'Blocked')
})

t.test("the commands survive an actor's unhandled rejection, and a program does not survive its own", { timeout }, async (t) => {
  writeFileSync(
    join(dir, 'careless.mjs'),
    `import { defineSystem, supervisor, worker } from 'troupe/actors'
    export default defineSystem({
      root: supervisor({ a: worker(() => ({ go() { Promise.reject(new Error('forgotten')) } })) }),
      async scenario({ actor, sleep, log }) { log.info('begin'); actor('a').cast('go'); await sleep(100) },
    })`,
  )
  await sh('troupe sim --scenario-file careless.mjs --seeds 3')
  t.match((await sh("echo 'run-to crash' | troupe step --scenario-file careless.mjs")).stdout, 'forgotten')
  writeFileSync(
    join(dir, 'own.mjs'),
    `import { simulate } from 'troupe/actors'
    new Promise((onLog) => simulate('careless.mjs', { onLog })).then(() => { throw new Error('its own') })`,
  )
  t.match((await sh('node own.mjs', 1)).stderr, 'Error: its own')
})

t.test('a system can be CommonJS', { timeout }, async (t) => {
  writeFileSync(
    join(dir, 'system.cjs'),
    `const { CodedError, defineSystem, supervisor, worker } = require('troupe/actors')
    const refuser = () => ({ ask() { throw new CodedError('Refused', 'no') } })
    module.exports = defineSystem({
      root: supervisor({ a: worker(refuser) }),
      scenario: (system) => system.actor('a').call('ask').catch((error) => error.code),
    })`,
  )
  writeFileSync(
    join(dir, 'run.cjs'),
    `const { simulate, runOnThreads } = require('troupe/actors')
    for (const run of [simulate, runOnThreads]) run('system.cjs', { trace: run.name + '.html' }).then(({ value }) => console.log(value))`,
  )
  t.equal((await sh('node --no-experimental-require-module run.cjs')).stdout, 'Refused\nRefused\n')
})

t.test('a scenario file outside any project can import troupe/sim', { timeout }, async (t) => {
  writeFileSync(
    join(outside, 'scenario.mjs'),
    `import { configMaps } from 'troupe/sim'
    const run = ({ client, until }) => until('it is listed', () => client.list(configMaps, { namespace: 'outside' }))
    export default { replicas: 1, faultsMs: 100, run }`,
  )
  const { stdout } = await shOutside(`troupe trace export --scenario-file scenario.mjs --plan '{"name":"none","duration":"1s","steps":[]}'`)
  t.ok(stdout.includes('GET /api/v1/namespaces/outside/configmaps'))
  t.match((await shOutside('troupe trace export --scenario-file scenario.mjs --scenario race || true')).stderr, 'either --scenario or')
})
