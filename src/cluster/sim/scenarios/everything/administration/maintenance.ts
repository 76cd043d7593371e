/** The administrator's work on the replicas themselves: their disks, their leadership and their membership. */
import { defined } from '../../../../../base/assert.js'
import { sleep } from '../../../../../base/clock.js'
import type { ReplicaCopy } from '../../../../../store/backup/replica-copy.js'
import type { StoreProtocol } from '../../../../../store/protocol.js'
import { snapshotName } from '../../../../../store/snapshot-file.js'
import { recovered } from '../../store/checks.js'
import { type Administrator, mustBe, refuse } from './administrator.js'
import { ownKeys, put, txnOf } from './draw.js'

const recoveryMs = 30_000
/** A flipped bit in a log's last batch can look like a torn write. The batches of a small put and of a shutdown are within this many bytes. */
const lastBatchesBytes = 400

/** Resolves when each replica is a voter, and serves. */
export async function untilAllVote(admin: Administrator): Promise<void> {
  const { sim, members } = admin.run
  await sim.until('every replica is a voter', async () => {
    const { voters = [] } = members.views.get(members.leader() ?? '') ?? {}
    const isVoter = (name: string): boolean => voters[0]?.includes(members.views.get(name)?.id ?? 0) === true
    if (voters.length !== 1 || !sim.replicas.every(isVoter)) return false
    await Promise.all(sim.replicas.map((name) => sim.context.actor<StoreProtocol>(name).call('readRevision', {}, { timeoutMs: 500 })))
    return true
  })
}

/** Stops the store, and rebuilds an earlier revision from a disk. Then it defragments the disks or damages one, and starts the store again. */
export async function restart(admin: Administrator): Promise<void> {
  const { random, keys } = admin
  const { sim, components, members } = admin.run
  const { context, replicas, supervisor } = sim
  const victim = random.pick(replicas)
  const txn = txnOf([put('x/b')])
  for (const _ of [1, 2])
    await admin.expect(
      txn,
      () => admin.service(victim).txn(txn),
      () => keys.txn(txn),
    )
  await supervisor.stopChild('store')
  const disks = replicas.map((name) => sim.store.disk(name).mount(context.clock))
  const copies = await Promise.all(disks.map((disk) => components.readReplica(disk, replicas.length)))
  const revision = Math.max(keys.compacted, Math.min(keys.revision, admin.draw.revision()))
  const { keyspace } = (await components.replay(defined(components.mostUpToDate(copies), 'a store has a replica'), { revision })).state
  mustBe(`the keys on disk at revision ${revision}`, keyspace.range(ownKeys), keys.range(keys.stateAt(revision), revision, ownKeys))
  const isDamaged = replicas.length > 1 && random.chance(0.4)
  if (isDamaged) await damage(admin, victim, defined(copies[replicas.indexOf(victim)], 'each replica was read'))
  else if (random.chance(0.7)) for (const disk of disks) await components.defragment(disk, replicas.length)
  await supervisor.restart('store')
  await recovered(sim, members, recoveryMs, false)
  await untilAllVote(admin)
}

/** Flips a bit of a stopped replica's log or snapshot. Reading the disk must then fail. */
async function damage(admin: Administrator, name: string, { disk, log }: ReplicaCopy): Promise<void> {
  const { sim, components } = admin.run
  const device = sim.store.disk(name)
  const isInUse = (file: string): boolean => /^wal-\d+\.log$/.test(file) || file === snapshotName(log.snapshot?.index ?? 0)
  const [file, { length }] = admin.random.pick([...device.contents()].filter(([file]) => isInUse(file)))
  const offset = admin.random.below(Math.max(1, Math.min(length - lastBatchesBytes, admin.random.pick([40, length]))))
  if (!device.flipBit(file, offset)) return
  const read = async (): Promise<void> => void (await components.replay(await components.readReplica(disk, sim.replicas.length)))
  await admin.expect(`${name} with a flipped bit in ${file} at byte ${offset}`, read, () => refuse('DataCorrupt'))
}

export async function takeSnapshot(admin: Administrator): Promise<void> {
  await admin.actor().call('defragment', {})
}

/** Transfers the leadership to a named voter, or to any other. */
export async function moveLeader(admin: Administrator): Promise<void> {
  const { sim, members } = admin.run
  if (sim.replicas.length === 1) return
  await admin.current()
  const before = members.leader()
  const target = admin.random.pick([undefined, admin.random.pick(sim.replicas)])
  await admin.expect(
    'a transfer to no member',
    () => admin.service().transferLeadership(999),
    () => refuse('InvalidRequest'),
  )
  const termOf = (): number => members.views.get(members.leader() ?? '')?.term ?? 0
  const term = termOf()
  await admin.retrying(() => admin.service().transferLeadership(target ? admin.service(target).id : undefined))
  // A second election may have undone the transfer.
  if (termOf() > term + 1) return
  if (target) mustBe('the leader after a transfer', members.leader(), target)
  else mustBe(`whether ${before} still leads after a transfer`, members.leader() === before && termOf() === term, false)
}

/** Removes a replica and adds it again, with the changes that must be refused at each step. */
export async function replaceMember(admin: Administrator): Promise<void> {
  const { sim, shape } = admin.run
  const [name = '', other = name] = admin.random.shuffle(sim.replicas)
  const change = (action: 'add' | 'remove' | 'promote', whom: string, isRefused: boolean): Promise<void> =>
    admin.expect(
      `the request to ${action} ${whom}`,
      async () => void (await admin.service(other).changeMember(action, whom)),
      () => (isRefused ? refuse('MemberRefused') : undefined),
    )
  await change('add', name, true)
  await change('promote', name, true)
  await change('remove', 'nobody', true)
  if (sim.replicas.length === 1) return
  await change('remove', name, false)
  await change('remove', name, true)
  if (sim.replicas.length === 3) await change('remove', other, true)
  await change('add', name, false)
  await sleep(sim.context.clock, shape.electionMs)
  await untilAllVote(admin)
}

/** Long enough for a group without leases to become quiescent. */
export function idle({ run, random }: Administrator): Promise<void> {
  return sleep(run.sim.context.clock, random.between(1, 6) * run.shape.electionMs)
}

export async function renameMember(admin: Administrator): Promise<void> {
  const { id } = admin.service()
  const peerUrls = [`http://${admin.random.uint32()}`]
  await admin.retrying(() => admin.service().updateMember({ id, name: '', peerUrls }))
  const member = (await admin.current()).members().find((one) => one.id === id)
  mustBe(`the member ${id}`, [member?.peerUrls, member?.isLearner], [peerUrls, false])
}
