/** The `troupe store` commands for a running cluster: status, members, move-leader, defrag and snapshot save. See also store-files.ts. */
import { CodedError } from '../../base/errors.js'
import { writeSnapshot } from '../../cluster/threads/store/drivers/backup-files.js'
import { exitCodes } from '../exit-codes.js'
import { registrationOf } from '../local-clusters/registry.js'
import { call } from '../local-clusters/socket/call.js'
import { stream } from '../local-clusters/socket/session.js'
import { megabytes, print, table } from '../output.js'

interface LiveOptions {
  readonly name: string
  readonly json?: boolean
}

/** Exits with `refused` unless there is a leader and every replica is healthy. */
export async function status({ name, json = false }: LiveOptions): Promise<number> {
  const { socket } = await registrationOf(name)
  const found = await call(socket, 'store.status')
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
  const found = await call(socket, 'store.members')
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
  await call(socket, 'store.changeMember', { action, name: replica })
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
  const leader = await call(socket, 'store.moveLeader', { to: replica })
  process.stdout.write(`${leader}\n`)
  return exitCodes.ok
}

export async function defrag({ name }: LiveOptions): Promise<number> {
  const { socket } = await registrationOf(name)
  await call(socket, 'store.defragment')
  process.stderr.write(`Defragmenting cluster "${name}": each replica takes a snapshot and discards its older log\n`)
  return exitCodes.ok
}

export async function save({ name, revision, time }: LiveOptions & { readonly revision?: number; readonly time?: number }, file: string) {
  if (revision !== undefined || time !== undefined)
    throw new CodedError('InvalidOption', 'Cannot save a snapshot: --revision and --time need --data-dir')
  const { socket } = await registrationOf(name)
  const bytes = await writeSnapshot(file, snapshotOf(socket))
  process.stderr.write(`Wrote ${megabytes(bytes)} to "${file}"\n`)
  return exitCodes.ok
}

async function* snapshotOf(socket: string): AsyncGenerator<Uint8Array> {
  for await (const chunk of stream<string>(socket, 'store.snapshot')) yield Buffer.from(chunk, 'base64')
}
