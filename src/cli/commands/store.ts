/** `troupe store`, of a cluster that runs: status, members, move-leader, defrag, snapshot save. Of one that does not: store-files.ts. */
import { CodedError } from '../../base/errors.js'
import { writeSnapshot } from '../../cluster/drivers/backup-files.js'
import type { StoreStatus } from '../../cluster/store.js'
import { sendCommand } from '../command-socket.js'
import { exitCodes } from '../exit-codes.js'
import { megabytes, print, table } from '../output.js'
import { registrationOf } from '../registry.js'
import { receiveSnapshot } from '../store-socket.js'

interface LiveOptions {
  readonly name: string
  readonly json?: boolean
}

interface Member {
  readonly id: number
  readonly name: string
  readonly role: string
  readonly matchIndex?: number
  readonly active?: boolean
}

/** The code says whether all replicas are well. */
export async function status({ name, json = false }: LiveOptions): Promise<number> {
  const { socket } = await registrationOf(name)
  const found = await sendCommand<StoreStatus>(socket, 'GET', '/store/status')
  print(found, json, ({ leader, term, commitIndex, revision, bytes, replicas }) =>
    [
      `Leader     ${leader ?? 'none'}, term ${term}`,
      `Log        index ${commitIndex}`,
      `Keys       revision ${revision}, ${megabytes(bytes)}`,
      '',
      table(
        ['REPLICA', 'HEALTH', 'ROLE', 'MEMBER', 'APPLIED', 'LAG', 'KEYS', 'SIZE', 'HASH'],
        replicas.map(({ name: replica, health, lag, status: one }) => [
          replica,
          health,
          ...(one
            ? [one.role, one.id, one.appliedIndex, lag ?? 0, one.keys, megabytes(one.bytes), one.hash.toString(16)].map(String)
            : Array.from({ length: 7 }, () => '-')),
        ]),
      ),
      ...replicas.flatMap(({ name: replica, message }) => (message === undefined ? [] : [`${replica}: ${message}`])),
    ].join('\n'),
  )
  return found.leader !== undefined && found.replicas.every(({ health }) => health === 'healthy') ? exitCodes.ok : exitCodes.refused
}

export async function members({ name, json = false }: LiveOptions): Promise<number> {
  const { socket } = await registrationOf(name)
  const found = await sendCommand<Member[]>(socket, 'GET', '/store/members')
  print(found, json, (all) =>
    table(
      ['REPLICA', 'MEMBER', 'ROLE', 'MATCH', 'ACTIVE'],
      all.map(({ name: replica, id, role, matchIndex, active }) => [
        replica,
        String(id),
        role,
        String(matchIndex ?? '-'),
        active === undefined ? '-' : active ? 'yes' : 'no',
      ]),
    ),
  )
  return exitCodes.ok
}

export async function changeMember({ name }: LiveOptions, action: 'add' | 'remove' | 'promote', replica: string): Promise<number> {
  const { socket } = await registrationOf(name)
  await sendCommand(socket, 'POST', `/store/members/${encodeURIComponent(replica)}/${action}`)
  const done = {
    add: 'was added as a learner and will become a voter once it has caught up',
    remove: 'was removed',
    promote: 'is now a voter',
  }
  process.stderr.write(`"${replica}" ${done[action]}\n`)
  return exitCodes.ok
}

export async function moveLeader({ name }: LiveOptions, replica: string | undefined): Promise<number> {
  const { socket } = await registrationOf(name)
  const to = replica === undefined ? '' : `?to=${encodeURIComponent(replica)}`
  const { leader } = await sendCommand<{ leader: string }>(socket, 'POST', `/store/leader${to}`)
  process.stdout.write(`${leader}\n`)
  return exitCodes.ok
}

export async function defrag({ name }: LiveOptions): Promise<number> {
  const { socket } = await registrationOf(name)
  await sendCommand(socket, 'POST', '/store/defragment')
  process.stderr.write(`Defragmenting cluster "${name}": each replica takes a snapshot and discards its older log\n`)
  return exitCodes.ok
}

export async function save({ name, revision, time }: LiveOptions & { readonly revision?: number; readonly time?: number }, file: string) {
  if (revision !== undefined || time !== undefined)
    throw new CodedError('InvalidOption', 'Cannot save a snapshot: --revision and --time need --data-dir')
  const { socket } = await registrationOf(name)
  const bytes = await writeSnapshot(file, receiveSnapshot(socket))
  process.stderr.write(`Wrote ${megabytes(bytes)} to "${file}"\n`)
  return exitCodes.ok
}
