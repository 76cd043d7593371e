/** `troupe chaos search` and searchChaos(). The probe fails as soon as the Deployment is restarted. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { searchChaos } from '../../../src/library/index.js'
import { deployment } from '../../support/manifests.js'
import { troupe } from '../../support/troupe.js'

const timeout = 400_000
t.setTimeout(3 * timeout)
const check = { type: 'object', path: '/apis/apps/v1/namespaces/default/deployments/web', field: 'metadata.generation', equals: 1 }
const calm = { name: 'p', duration: '1s', stableFor: 0 }
const plan = { ...calm, probes: [{ name: 'untouched', phases: 'during', abort: true, check }] }
const dir = t.testdir({ 'web.json': JSON.stringify(deployment('web')), 'plan.json': JSON.stringify(plan), work: {} })
const application = { manifests: [join(dir, 'web.json')], runtime: 'sim', nodes: 1, faults: ['rolling-restart'] }
const home = process.cwd()
process.chdir(join(dir, 'work'))
t.teardown(() => process.chdir(home))

t.test('the library reports progress, finds and shrinks a failure, and stays quiet', { timeout }, async (t) => {
  const printed = t.capture(process.stderr, 'write')
  const types = new Set()
  const result = await searchChaos({ ...application, plan, seed: '7', onProgress: ({ type }) => types.add(type) })
  t.match(result, { outcome: 'failed', seed: '7', run: { verdict: { outcome: 'failed' } }, shrunk: { plan: { steps: { length: 1 } } } })
  t.strictSame([...types].sort(), ['event', 'finding', 'notice', 'try', 'verdict'])
  t.strictSame([printed(), readdirSync('.')], [[], []])
})

t.test('an aborted search rejects, and returns no result', { timeout }, async (t) => {
  const stop = new AbortController()
  const onProgress = ({ type }) => type === 'try' && stop.abort()
  await t.rejects(searchChaos({ ...application, plan: calm, onProgress, signal: stop.signal }), { code: 'Aborted' })
  await t.rejects(searchChaos({ signal: stop.signal }), { code: 'Aborted' })
})

t.test('invalid options are rejected with InvalidOption', async (t) => {
  for (const [options, message] of [
    [{ budgetMs: 0 }, 'budgetMs'],
    [{ manifests: 'web.json' }, 'manifests'],
    [{ faults: ['pod-kill'] }, 'manifests is needed'],
    [{ plan: { ...calm, steps: [{ fault: { type: 'kill', actors: 'scheduler' } }] } }, 'no steps'],
  ])
    await t.rejects(searchChaos(options), { code: 'InvalidOption', message })
})

t.test('the command needs no flag to choose a search, and has a default budget', { timeout }, async (t) => {
  t.match(await troupe(['chaos', 'search', '--dry-run'], {}), { code: 0, stdout: "kill the store's leader" })
  const flags = ['--manifests', '../web.json', '--runtime', 'sim', '--nodes', '1', '--faults', 'rolling-restart', '--json']
  const { code, stdout, stderr } = await troupe(['chaos', 'search', '../plan.json', ...flags, '--no-shrink'], {})
  t.match({ code, stderr, ...JSON.parse(stdout) }, { code: 6, stderr: ' of 2:00] ', outcome: 'failed', shrunk: undefined })
  const { outcome, problems } = JSON.parse(stdout).report
  const replay = problems.flatMap(({ blocks }) => blocks).find(({ title }) => title === 'Replay')
  t.match(
    [outcome, replay?.lines],
    ['failed', [/^troupe chaos run \S+\.failed\.json --ephemeral/]],
    'a plan that is not shrunk has a replay',
  )
})
