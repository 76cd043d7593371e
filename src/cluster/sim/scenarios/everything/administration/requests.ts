/** The administrator's requests for keys, watches, leases, alarms and sessions. */
import { sleep } from '../../../../../base/clock.js'
import type { NestedTxn, NestedTxnResult, StoreEvent, WatchItem, WriteId } from '../../../../../store/protocol.js'
import { stallMs } from '../shape.js'
import { type Administrator, mustBe, refuse, type Session } from './administrator.js'
import { bounds, hasPut, leaseIds, put, tooLarge, txnOf, writesTwice } from './draw.js'
import { utf8Order, within } from './naive-store.js'

/** Longer than any run. */
const leaseTtl = 3_600

const isFull = ({ alarms }: Administrator): boolean => alarms.some(({ type }) => type === 'noSpace')

const predictTxn = (admin: Administrator, txn: NestedTxn): NestedTxnResult =>
  isFull(admin) && hasPut(txn) ? refuse('NoSpace') : admin.keys.txn(txn)

export async function write(admin: Administrator): Promise<void> {
  const { auth, random } = admin
  const txn = admin.draw.txn()
  const authRevision = auth.revision - random.below(2)
  const guard = random.chance(0.2) ? { authRevision } : undefined
  const predict = (): unknown => {
    if (writesTwice(txn)) refuse('InvalidRequest')
    return guard && auth.enabled && authRevision !== auth.revision ? refuse('AuthRefused') : predictTxn(admin, txn)
  }
  await admin.expect(txn, () => admin.service().txn(txn, guard), predict)
}

export async function writeMany(admin: Administrator): Promise<void> {
  for (let left = admin.random.between(1, 6); left > 0; left--) {
    const txn = admin.draw.bulk()
    await admin.expect(
      'a full transaction',
      () => admin.service().txn(txn),
      () => predictTxn(admin, txn),
    )
  }
}

export async function read(admin: Administrator): Promise<void> {
  const params = admin.draw.read()
  const txn = txnOf([{ type: 'range', ...params }])
  const predict = (): unknown => ({ ...admin.keys.txn(txn).results[0], type: undefined })
  await admin.expect(params, () => admin.service().range(params), predict)
  await admin.expect(
    txn,
    async () => (await admin.current()).read(txn),
    () => admin.keys.txn(txn),
  )
}

export async function sendInvalid(admin: Administrator): Promise<void> {
  const { draw, random } = admin
  const service = admin.service()
  const txn = draw.invalidTxn()
  const params = draw.invalidRead()
  const grant = random.pick([
    { id: -1, ttl: 1 },
    { id: 0.5, ttl: 1 },
    { id: 1, ttl: 0.5 },
    { id: 1, ttl: 1e10 },
  ])
  const revision = random.pick([0, 1.5])
  const refusal = (): never => refuse('InvalidRequest')
  await admin.expect(txn, async () => (random.chance(0.8) ? service.txn(txn) : service.read(txn)), refusal)
  await admin.expect(params, () => service.range(params), refusal)
  await admin.expect(grant, () => service.leaseGrant(grant), refusal)
  await admin.expect(`a compaction to ${revision}`, () => service.compact(revision), refusal)
}

export async function compact(admin: Administrator): Promise<void> {
  const { keys } = admin
  const revision = admin.draw.revision()
  const predict = (): unknown => {
    keys.compact(revision)
    return { revision: keys.revision }
  }
  await admin.expect(`a compaction to ${revision}`, () => admin.actor().call('compact', { revision }), predict)
}

/** Opens a watch, writes, and compares all its events. */
export async function watch(admin: Administrator): Promise<void> {
  const { draw, random, keys } = admin
  const without = random.pick<StoreEvent['type'][]>([[], [], ['put'], ['delete']])
  const params = { ...draw.range(), startRevision: random.pick([0, draw.revision()]), previous: random.chance(0.5), without }
  const first = params.startRevision || keys.revision + 1
  const events: StoreEvent[] = []
  const ended = new AbortController()
  const close = (): void => ended.abort()
  const closed = new Promise<object>((resolve) => ended.signal.addEventListener('abort', () => resolve({})))
  const take = (item: WatchItem): boolean => events.push(...item.events) >= 0
  const name = random.pick(admin.run.sim.replicas)
  const { clock } = admin.run.sim.context
  const began = clock.monotonic()
  const service = await admin.current(name)
  const watching = service.watch(params, { send: async (item) => void take(item), trySend: take, close, closed }, '')
  if (first < keys.compacted)
    return admin.expect(
      params,
      () => watching,
      () => refuse('Compacted'),
    )
  watching.catch(close)
  await write(admin)
  await admin.current(name)
  await sleep(clock, 1)
  const selected = keys
    .events(first)
    .flat()
    .filter(({ type, item }) => within(item.key, params) && !without.includes(type))
  const wanted = selected.map((event) => (params.previous ? event : { ...event, previous: undefined }))
  // A replica ends its watches once it has been stalled or without a leader for some time. What they sent until then must still be right.
  const mayHaveEnded = ended.signal.aborted && clock.monotonic() - began >= stallMs
  mustBe(
    params,
    { events, hasEnded: ended.signal.aborted },
    { events: mayHaveEnded ? wanted.slice(0, events.length) : wanted, hasEnded: mayHaveEnded },
  )
  close()
  await watching
}

export async function useLease(admin: Administrator): Promise<void> {
  const { keys, leases, random } = admin
  const id = random.pick(leaseIds)
  const attached = [...keys.stateAt(keys.revision).values()].flatMap(({ key, lease }) => (lease === id ? key : [])).sort(utf8Order)
  const ttl = leases.has(id) ? leaseTtl : -1
  const describe = async (): Promise<unknown> => {
    const renewed = await admin.actor().call('leaseKeepAlive', { id })
    const times = await admin.service().leaseTimeToLive({ id, keys: true })
    const isListed = (await admin.current()).leases().includes(id)
    return [renewed.ttl, times.grantedTtl, times.keys, isListed, times.ttl <= ttl + 1 && times.ttl > ttl - 10]
  }
  await admin.expect(`the lease ${id}`, describe, () => [ttl, Math.max(0, ttl), attached, ttl > 0, true])
  const grant = (): unknown => {
    if (isFull(admin) || leases.has(id)) refuse(isFull(admin) ? 'NoSpace' : 'LeaseExists')
    leases.add(id)
    return { id, ttl: leaseTtl, revision: keys.revision }
  }
  const revoke = (): unknown => {
    if (!leases.delete(id)) refuse('LeaseNotFound')
    return { revision: keys.txn(txnOf(attached.map((key) => ({ type: 'delete', key })))).revision }
  }
  if (random.chance(0.7)) await admin.expect(`a grant of ${id}`, () => admin.actor().call('leaseGrant', { id, ttl: leaseTtl }), grant)
  else await admin.expect(`a revocation of ${id}`, () => admin.actor().call('leaseRevoke', { id }), revoke)
}

/** Raises an alarm, perhaps by exceeding the quota, and disarms some after a few requests. */
export async function useAlarm(admin: Administrator): Promise<void> {
  const { random } = admin
  const service = admin.service()
  const alarm = { member: service.id, type: random.pick(['noSpace', 'corrupt'] as const) }
  const exceedsQuota = alarm.type === 'noSpace' && random.chance(0.5)
  const large = txnOf([put('x/a', tooLarge().subarray(1_000))])
  if (exceedsQuota)
    await admin.expect(
      'a put beyond the quota',
      () => service.txn(large),
      () => refuse('NoSpace'),
    )
  else
    await admin.expect(
      alarm,
      () => admin.actor().call('alarm', { action: 'raise', ...alarm }),
      () => ({ alarms: [alarm] }),
    )
  if (!admin.alarms.some(({ member, type }) => member === alarm.member && type === alarm.type)) admin.alarms.push(alarm)
  await write(admin)
  await useLease(admin)
  await disarm(admin, random.pick([{}, alarm, { member: alarm.member + 1 }, { type: 'corrupt' }]))
  await disarm(admin, { type: 'noSpace' })
  mustBe('the raised alarms', (await admin.current()).alarms(), admin.alarms)
}

async function disarm(admin: Administrator, chosen: Partial<Administrator['alarms'][number]>): Promise<void> {
  const alarms = admin.alarms.filter(({ member, type }) => member === (chosen.member ?? member) && type === (chosen.type ?? type))
  await admin.expect(
    chosen,
    () => admin.actor().call('alarm', { action: 'disarm', ...chosen }),
    () => ({ alarms }),
  )
  admin.alarms = admin.alarms.filter((one) => !alarms.includes(one))
}

/** Opens one session, or so many that the store forgets others. */
export async function openSessions(admin: Administrator): Promise<void> {
  const { sessions } = admin
  const ids = Array.from({ length: admin.random.pick([1, 1, 1, bounds.sessionsMax - 1]) }, () => ++admin.lastSession)
  const service = admin.service()
  await admin.expect(
    'the ids of new sessions',
    () => Promise.all(ids.map(() => service.openSession())),
    () => ids,
  )
  for (const id of ids) sessions.set(id, { oldest: 0, outcomes: new Map() })
  for (const id of sessions.keys()) if (sessions.size > bounds.sessionsMax) sessions.delete(id)
}

function predictSession({ sessions }: Administrator, { session: number, sequence, oldestPending }: WriteId): Session['outcomes'] {
  const session = sessions.get(number)
  if (!session || sequence < session.oldest) refuse('SessionExpired')
  sessions.delete(number)
  sessions.set(number, session)
  session.oldest = Math.max(session.oldest, oldestPending)
  return session.outcomes.get(sequence) === 'cancelled' ? refuse('NotApplied') : session.outcomes
}

/** Sends, repeats and resolves writes with an identity. */
export async function useSession(admin: Administrator): Promise<void> {
  const { random, keys } = admin
  const session = random.between(1, 3)
  for (let left = 4; left > 0; left--) {
    const sequence = Math.max(1, (admin.sessions.get(session)?.oldest ?? 0) + random.between(-1, 2))
    const id = { session, sequence, oldestPending: Math.max(1, sequence - random.below(3)) }
    const txn = txnOf(random.pick([[put('x/b')], [put('x/b')], []]))
    const predictWrite = (): unknown => {
      const outcomes = predictSession(admin, id)
      const earlier = outcomes.get(sequence) as object | undefined
      if (earlier) return { ...earlier, results: [] }
      const result = predictTxn(admin, txn)
      if (hasPut(txn)) outcomes.set(sequence, { succeeded: true, revision: keys.revision })
      return result
    }
    const predictResolution = (): unknown => {
      const outcomes = predictSession(admin, id)
      if (outcomes.has(sequence)) return outcomes.get(sequence)
      outcomes.set(sequence, 'cancelled')
      return refuse('NotApplied')
    }
    if (random.chance(0.6)) await admin.expect({ id, txn }, () => admin.service().txn({ ...txn, id }), predictWrite)
    else await admin.expect({ resolve: id }, () => admin.actor().call('resolveWrite', id), predictResolution)
  }
}

/** A client whose session the store has forgotten reports one write as not applied, and then opens another session. */
export async function writeAsClient(admin: Administrator): Promise<void> {
  const { sim, components, members } = admin.run
  const client = components.createStoreClient(sim.context, [members.leader() ?? admin.random.pick(sim.replicas)])
  const txn = { compare: [], success: [{ type: 'put', key: 'x/b', value: Uint8Array.of(3) }], failure: [] } as const
  const send = async (): Promise<number> => (await client.txn(txn, { resolvesOutcome: true })).revision
  const predict = (): number => admin.keys.txn(txn).revision
  await admin.expect("a client's first write", send, predict)
  await Promise.all(Array.from({ length: bounds.sessionsMax }, () => admin.retrying(() => admin.service().openSession())))
  await admin.expect('a write of a forgotten session', send, () => refuse('NotApplied'))
  await admin.expect('the write after it', send, predict)
}
