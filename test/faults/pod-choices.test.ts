/** What pod faults choose, without a cluster: the sides of a split, the pods in a role, and the file to damage. */
import { linkSync, mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { createSystemClock } from '../../src/base/platform/system-clock.js'
import { checkFault } from '../../src/faults/plan/check-plan.js'
import { parseFault } from '../../src/faults/plan/parse-fault.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { podsInRole } from '../../src/faults/pods/role.js'
import { splitMembers } from '../../src/faults/pods/split.js'
import { listFiles, openClaim, openFile } from '../../src/kubernetes/node/faults/drivers/claim-files.js'
import { damageFile } from '../../src/kubernetes/node/faults/drivers/file-damage.js'
import { FaultMeter } from '../../src/kubernetes/node/faults/drivers/meter.js'
import { mesh, pod } from './support.js'

const status = { containerStatuses: [{ name: 'app', state: { running: {} } }] }
const podsNamed = (names: string) => [...names].map((name) => ({ ...pod(name, {}, { nodeName: name }), status }))
const namesOf = (pods): string => pods.map(({ metadata }) => metadata.name).join('')
const onLinux = { skip: process.platform !== 'linux' && 'needs Linux' }

t.test('invalid settings', async (t) => {
  for (const [fault, message] of [
    [{ type: 'pod-split', mode: 'one' }, /fewer than the 2 pods/],
    [{ type: 'pod-split', shape: 'bridge', mode: 'fixed', value: 2 }, /fewer than the 3 pods/],
    [{ type: 'pod-split', around: { role: {} } }, /around.role.command is missing/],
    [{ type: 'pod-kill', selector: { role: { command: 'x', exitCode: 1 } } }, /exitCode is an unknown field/],
    ...['/data/a', '../a', 'a/../../b'].map((path) => [{ type: 'pod-file-truncate', path }, /relative to the claim's root/]),
    [{ type: 'pod-file-bitflip', path: 'a[' }, /not a valid glob/],
    [{ type: 'pod-file-bitflip', bits: 0 }, /bits is 0/],
  ])
    t.throws(() => parseFault({ selector: {}, ...fault }), message)
  const role = { command: 'x', timeout: '1s' }
  const byRole = parseFault({ type: 'pod-kill', selector: { role } })
  t.same(parseFault(byRole), byRole, 'a parsed fault can be parsed again')
  t.throws(() => checkFault(byRole, 'sim', []), /selector.role.*simulated/)
  const selector = { labelSelectors: { 'troupe.dev/actor': 'scheduler' }, role }
  t.throws(() => parsePlan(mesh('PodChaos', { action: 'pod-kill', mode: 'all', selector })), /role is not supported/)
})

t.test('the sides of a split', async (t) => {
  const sides = (shape): string[] =>
    ['ab', 'abc', 'abcd', 'abcde'].map((all) => splitMembers(shape, podsNamed(all)).sides.map(namesOf).join('|'))
  t.same(sides('one'), ['a|b', 'a|bc', 'a|bcd', 'a|bcde'])
  t.same(sides('majority'), ['|', 'a|bc', 'a|bcd', 'ab|cde'])
  t.same(sides('bridge'), ['|', 'b|c', 'b|cd', 'bc|de'])
})

t.test('a role needs exit code 0 and the text on stdout', async (t) => {
  const replies = { a: [0, 'stdout'], b: [1, 'stdout'], c: [0, 'stderr'], d: [127, 'stdout'] }
  const exec = async ({ metadata }, _container, _command, { onOutput }): Promise<number> => {
    const [code, stream] = replies[metadata.name]
    for (const chunk of 'the primary of three') onOutput(chunk, stream)
    return code
  }
  const actors = () => Object.keys(replies).map((node) => ({ name: `kubelet-${node}`, running: true }))
  const context = { cluster: { clock: createSystemClock(), pods: { exec }, actors }, details: [] }
  const select = (names: string) => podsInRole(context, podsNamed(names), { command: ['x'], output: 'primary' }).then(namesOf)
  t.equal(await select('abcde'), 'a')
  t.match(context.details, [/d is unknown: .* code 127/, /e is unknown: its kubelet is not running/])
  t.equal(await select('be'), '')
  await t.rejects(select('bd'), { code: 'InjectionFailed' })
})

t.test('a file that is replaced after the listing is not opened', onLinux, async (t) => {
  const base = t.testdir({ claim: { directory: { a: 'x' }, soft: 'x', hard: 'x' }, outside: { a: 'x', b: 'x' } })
  const root = await openClaim(`${base}/claim`)
  t.teardown(() => root.close())
  const files = await listFiles(root, '')
  t.same(files.sort(), ['/directory/a', '/hard', '/soft'])
  for (const name of ['directory', 'soft', 'hard']) renameSync(`${base}/claim/${name}`, `${base}/${name}`)
  symlinkSync('../outside', `${base}/claim/directory`)
  symlinkSync('../outside/a', `${base}/claim/soft`)
  linkSync(`${base}/outside/b`, `${base}/claim/hard`)
  for (const path of [...files, '/../outside/a']) t.equal(await openFile(root, path), undefined, path)
})

t.test('the seed decides the damage, and the detail describes it', onLinux, async (t) => {
  const claim = t.testdir()
  const damage = async (seed: number, containerPath = claim): Promise<FaultMeter> => {
    for (const name of 'abcdef') writeFileSync(`${claim}/${name}`, Buffer.alloc(100))
    const meter = new FaultMeter()
    const container = { config: { name: 'app', mounts: [{ hostPath: claim, containerPath }] }, engine: { pid: process.pid } }
    const mounts = [{ container: 'app', mountPath: containerPath }]
    await damageFile(meter, [container], { volume: 'data', mounts, path: '**', damage: { bits: 1 }, seed })
    return meter
  }
  const { detail } = await damage(1)
  const [, damaged, bit, offset] = /^"(.)" in volume "data": flipped bit (\d) of byte (\d+)$/.exec(detail)
  for (const name of 'abcdef') {
    const expected = Buffer.alloc(100)
    if (name === damaged) expected[offset] = 1 << bit
    t.same(readFileSync(`${claim}/${name}`), expected)
  }
  t.equal((await damage(1)).detail, detail)
  t.not((await damage(2)).detail, detail)
  mkdirSync(`${claim}/other`)
  t.equal((await damage(1, `${claim}/other`)).hits, 0, 'the container has mounted another directory')
})
