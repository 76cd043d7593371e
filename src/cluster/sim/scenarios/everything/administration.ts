/**
 * Runs an administrator's operations on a store that has recovered from the faults: leases, alarms, hashes, and reading and defragmenting
 * the disks of stopped replicas. No fault is active, so each call has exactly one correct result. The exception is a write whose outcome is
 * unknown, as on a follower that catches up by a snapshot. The remaining steps are then skipped, but the replicas' hashes are still
 * compared.
 */
import { defined } from '../../../../base/assert.js'
import { codeOf } from '../../../../base/errors.js'
import type { KeyValue, Operation, StoreProtocol } from '../../../../store/protocol.js'
import { mustHold } from '../scenario.js'
import { recovered } from '../store/checks.js'
import type { Run } from './run.js'

const allKeys = { key: 'a', end: 'z' }
const recoveryMs = 30_000

const isOutcomeUnknown = (error: unknown): boolean => codeOf(error) === 'LeaderChanged'

async function mustRefuse(what: string, call: Promise<unknown>, code: string): Promise<void> {
  const result = await call.then(
    () => 'a success',
    (error: unknown) => (isOutcomeUnknown(error) ? Promise.reject(error) : codeOf(error)),
  )
  mustBe(what, result, code)
}

const versionsOf = (items: readonly KeyValue[]): string[] => items.map(({ key, modRevision }) => `${key} at ${modRevision}`).sort()

export async function administer(run: Run): Promise<void> {
  const random = run.sim.context.random.fork('administration')
  try {
    await random.pick([useLease, raiseAlarm, sortAndFilter, inspectDisks])(run)
  } catch (error) {
    if (!isOutcomeUnknown(error)) throw error
    await run.sim.until('no alarm is raised', async () => Boolean(await connect(run).call('alarm', { action: 'disarm' })))
  }
  await compareHashes(run)
}

function connect({ sim: { context, replicas } }: Run) {
  const call: ReturnType<typeof context.actor<StoreProtocol>>['call'] = (...request) =>
    context.actor<StoreProtocol>(context.random.pick(replicas)).call(...request)
  const write = (...success: Operation[]) => call('txn', { compare: [], success, failure: [] })
  const put = (key: string, more: object = {}) => write({ type: 'put', key, value: Uint8Array.of(1), ...more })
  return { call, write, put }
}

/** Returns the keys that the store had at a revision, according to the commit log. */
function keysAt({ log }: Run, revision: number): KeyValue[] {
  const last = new Map(log.keys.filter(({ item }) => item.modRevision <= revision).map((event) => [event.item.key, event]))
  return [...last.values()].flatMap(({ type, item }) => (type === 'put' ? [item] : []))
}

async function useLease(run: Run): Promise<void> {
  const { call, put } = connect(run)
  const id = 7
  await mustRefuse('a put with an unknown lease', put('m/a', { lease: id }), 'LeaseNotFound')
  await call('leaseGrant', { id, ttl: 600 })
  await mustRefuse('a second grant of one id', call('leaseGrant', { id, ttl: 600 }), 'LeaseExists')
  await mustRefuse('keeping the lease of an absent key', put('m/a', { ignoreLease: true }), 'KeyNotFound')
  for (const key of ['m/a', 'm/b', 'm/c']) await put(key, { lease: id })
  await put('m/a', { ignoreLease: true })
  await put('m/b')
  const { keys, grantedTtl, ttl } = await call('leaseTimeToLive', { id, keys: true })
  mustBe("the lease's keys and TTL", [keys, grantedTtl, ttl > 500], [['m/a', 'm/c'], 600, true])
  await call('leaseRevoke', { id })
  const { items } = await call('range', { key: 'm/', end: 'm0' })
  mustBe(
    'the keys after the revocation',
    items.map(({ key }) => key),
    ['m/b'],
  )
  mustBe('the TTL of a revoked lease', (await call('leaseKeepAlive', { id })).ttl, -1)
}

async function raiseAlarm(run: Run): Promise<void> {
  const { call, write, put } = connect(run)
  const alarm = { member: 1, type: 'noSpace' } as const
  await put('m/a')
  mustBe('the raised alarms', (await call('alarm', { action: 'raise', ...alarm })).alarms, [alarm])
  await mustRefuse('a put during the alarm', put('m/b'), 'NoSpace')
  await write({ type: 'delete', key: 'm/a' })
  mustBe('the alarms of another member', (await call('alarm', { action: 'disarm', member: 2 })).alarms, [])
  mustBe('the disarmed alarms', (await call('alarm', { action: 'disarm' })).alarms, [alarm])
  await put('m/b')
}

async function sortAndFilter(run: Run): Promise<void> {
  const { call, write, put } = connect(run)
  const twice = { type: 'put', key: 'm/a', value: Uint8Array.of(1) } as const
  await mustRefuse('two puts of one key', write(twice, twice), 'InvalidRequest')
  await mustRefuse('a put and a delete of one key', write(twice, { type: 'delete', key: 'm/', end: 'm0' }), 'InvalidRequest')
  let revision = 0
  for (const [key, byte] of [
    ['c', 9],
    ['a', 9],
    ['é', 1],
    ['a', 3],
    ['c', 9],
    ['c', 2],
  ] as const)
    revision = (await put(`m/${key}`, { value: Uint8Array.of(byte) })).revision
  await mustRefuse('a read of a future revision', call('range', { ...allKeys, revision: revision + 1 }), 'FutureRevision')
  const reads = [
    [{ sort: { by: 'key', descending: true } }, 'éca'],
    [{ sort: { by: 'version' } }, 'éac'],
    [{ sort: { by: 'createRevision' }, limit: 2 }, 'ca'],
    [{ sort: { by: 'modRevision', descending: true } }, 'caé'],
    [{ sort: { by: 'value' } }, 'éca'],
    [{ minModRevision: revision - 2 }, 'ac'],
    [{ maxModRevision: revision - 2 }, 'aé'],
    [{ minCreateRevision: revision - 4, maxCreateRevision: revision - 4 }, 'a'],
  ] as const
  for (const [options, order] of reads) {
    const params = { key: 'm/', end: 'm0', ...options }
    // Each range is also read inside a writing transaction, because its options then pass through the encoding of the Raft log.
    const [, logged] = (await write({ type: 'delete', key: 'n' }, { type: 'range', ...params })).results
    for (const items of [(await call('range', params)).items, logged?.type === 'range' ? logged.items : []])
      mustBe(`a range with ${JSON.stringify(options)}`, items.map(({ key }) => key.slice(2)).join(''), order)
  }
}

/**
 * Stops the store, rebuilds two revisions from a disk and compares them with the commit log. Then it defragments the disks and restarts.
 */
async function inspectDisks(run: Run): Promise<void> {
  const { sim, components, members } = run
  const { context, replicas, supervisor } = sim
  const { call, put } = connect(run)
  const revisions = [(await put('m/a')).revision, (await put('m/b')).revision]
  await supervisor.stopChild('store')
  const disks = replicas.map((name) => sim.store.disk(name).mount(context.clock))
  const newest = components.mostUpToDate(await Promise.all(disks.map((disk) => components.readReplica(disk, replicas.length))))
  for (const revision of revisions) {
    const { keyspace } = (await components.replay(defined(newest, 'a store has a replica'), { revision })).state
    mustBe(
      `the keys on disk at revision ${revision}`,
      versionsOf(keyspace.range(allKeys, Number.POSITIVE_INFINITY).items),
      versionsOf(keysAt(run, revision)),
    )
  }
  for (const disk of disks) await components.defragment(disk, replicas.length)
  await supervisor.restart('store')
  await recovered(sim, members, recoveryMs, false)
  const { items, revision } = await call('range', allKeys)
  mustBe('the keys after the defragmentation', versionsOf(items), versionsOf(keysAt(run, Math.max(revision, ...revisions))))
}

async function compareHashes(run: Run): Promise<void> {
  const { context, replicas } = run.sim
  const hashes = new Map<string, number>()
  for (const name of replicas) {
    const replica = context.actor<StoreProtocol>(name)
    const { hash, hashRevision, compactRevision } = await replica.call('hash', await replica.call('readRevision', {}))
    const span = `revisions ${compactRevision} to ${hashRevision}`
    mustBe(`${name}'s hash of ${span}`, hash, hashes.get(span) ?? hash)
    hashes.set(span, hash)
  }
}

/** Reports a violation unless `seen` and `wanted` have the same JSON text. */
function mustBe(what: string, seen: unknown, wanted: unknown): void {
  const is = JSON.stringify(seen)
  const right = JSON.stringify(wanted)
  if (is !== right) mustHold([{ invariant: 'ResponseIsJustified', objects: [what], message: `is ${is}, but must be ${right}` }])
}
