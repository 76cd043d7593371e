/**
 * Sends generated requests, one at a time, to a store that has recovered from the faults. Each has exactly one correct result, which naive
 * models predict. Restarts, snapshots and changes of the members come in between, so the state must also survive those.
 *
 * A write's outcome can still be unknown after an election, or on a follower that catches up by a snapshot. The model then cannot go on,
 * so the run is inconclusive, and a search passes only if another of its runs comes to the end.
 */
import { sleep } from '../../../../base/clock.js'
import { codeOf } from '../../../../base/errors.js'
import type { StoreProtocol } from '../../../../store/protocol.js'
import { Administrator, mustBe } from './administration/administrator.js'
import { ownKeys } from './administration/draw.js'
import { idle, moveLeader, renameMember, replaceMember, restart, takeSnapshot, untilAllVote } from './administration/maintenance.js'
import {
  compact,
  openSessions,
  read,
  sendInvalid,
  useAlarm,
  useLease,
  useSession,
  watch,
  write,
  writeAsClient,
  writeMany,
} from './administration/requests.js'
import { changeUsers, compareUsers } from './administration/users.js'
import type { Run } from './run.js'

type Step = (admin: Administrator) => Promise<void>

/** How often a run takes each step. */
const steps: readonly (readonly [Step, number])[] = [
  [write, 40],
  [read, 25],
  [sendInvalid, 25],
  [watch, 6],
  [useLease, 8],
  [changeUsers, 12],
  [useSession, 5],
  [compact, 3],
  [openSessions, 3],
  [takeSnapshot, 2],
  [useAlarm, 2],
  [restart, 1],
  [idle, 1],
  [renameMember, 1],
  [moveLeader, 1],
  [replaceMember, 0.4],
  [writeMany, 0.2],
]

export async function administer(run: Run): Promise<void> {
  const admin = new Administrator(run)
  const { random, keys } = admin
  await untilAllVote(admin)
  // Lets the other clients' last compaction end.
  await sleep(run.sim.context.clock, run.shape.electionMs)
  const { revision, compactRevision } = (await admin.current()).status()
  Object.assign(keys, { revision, compacted: compactRevision })
  const drawn = steps.flatMap(([step, times]) => Array.from({ length: Math.floor(times + random.float()) }, () => step))
  const upsets = countUpsets(run)
  let isComplete = true
  try {
    for (const step of [...random.shuffle(drawn), writeAsClient, compareReplicas]) {
      upsets.count = 0
      await step(admin)
    }
  } catch (error) {
    if (codeOf(error) !== 'LeaderChanged' || upsets.count === 0) throw error
    isComplete = false
    await cleanUp(admin)
  }
  run.options.reporter.goal({
    measured: Number(isComplete),
    met: "the store's responses to a whole sequence of requests, against a model",
    unmet: "A write with an unknown outcome ended the comparison of the store's responses with a model",
  })
  await compareHashes(run)
}

/** Counts the new terms and the installed snapshots, which are the only reasons for an unknown outcome. */
function countUpsets({ sim, members }: Run): { count: number } {
  const upsets = { count: 0 }
  const views = new Map([...members.views.values()].map((view) => [view.id, view]))
  sim.raft.onView((now) => {
    const before = views.get(now.id)
    if (now.term !== before?.term || now.firstIndex > before.applied + 1) upsets.count++
    views.set(now.id, now)
  })
  return upsets
}

async function compareReplicas(admin: Administrator): Promise<void> {
  for (const name of admin.run.sim.replicas) await compareReplica(admin, name)
}

async function compareReplica(admin: Administrator, name: string): Promise<void> {
  const { keys } = admin
  const service = await admin.current(name)
  mustBe(
    `the keys of ${name}`,
    await service.range({ ...ownKeys, serializable: true }),
    keys.range(keys.stateAt(keys.revision), keys.revision, ownKeys),
  )
  mustBe(`the alarms of ${name}`, service.alarms(), admin.alarms)
  compareUsers(admin, service)
}

/** Undoes what a step that was cut short may have left: an alarm, or a replica that is no member. */
async function cleanUp(admin: Administrator): Promise<void> {
  const { sim } = admin.run
  await sim.until('no alarm is raised, and each replica is a member', async () => {
    await admin.actor().call('alarm', { action: 'disarm' })
    const { members } = await admin.actor().call('members', {})
    for (const name of sim.replicas)
      if (!members.some((member) => member.name === name)) await admin.actor().call('changeMember', { action: 'add', name })
    return true
  })
  await untilAllVote(admin)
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
