/** etcd's Maintenance service. Alarms are cluster-wide, and the rest concerns this replica. */
import type { Alarm } from '../protocol.js'
import type { ServiceApi } from './call.js'
import { EtcdError, status } from './errors.js'
import type { EtcdServer } from './server-context.js'

/** The etcd release that this API emulates. Clients use it to detect features. */
const etcdVersion = '3.5.13'

/** Indexed by etcd's enum value. */
const alarmTypes: readonly (Alarm['type'] | undefined)[] = [undefined, 'noSpace', 'corrupt']

/** The maximum size of one Snapshot response's blob. */
const chunkBytes = 32 * 1024

export function createMaintenance(server: EtcdServer): ServiceApi<'etcdserverpb.Maintenance'> {
  const { store, access, header, members } = server
  const member = ({ member: memberID, type }: Alarm) => ({ memberID, alarm: alarmTypes.indexOf(type) })
  return {
    async 'etcdserverpb.Maintenance/Alarm'({ action, memberID, alarm }) {
      const type = alarmTypes[alarm]
      const alarms =
        action === 0
          ? store.alarms().filter((one) => type === undefined || one.type === type)
          : await store.alarm(action === 1 ? 'raise' : 'disarm', memberID, type)
      return { header: header(), alarms: alarms.map(member) }
    },
    async 'etcdserverpb.Maintenance/Status'() {
      const { revision, bytes, leader, lastIndex, appliedIndex, term, role, alarms } = store.status()
      const errors = alarms.map(({ member: id, type }) => `memberID:${id} alarm:${type === 'noSpace' ? 'NOSPACE' : 'CORRUPT'} `)
      return {
        header: header(revision),
        version: etcdVersion,
        dbSize: bytes,
        dbSizeInUse: bytes,
        leader,
        raftIndex: lastIndex,
        raftTerm: term,
        raftAppliedIndex: appliedIndex,
        errors: store.leader === 0 ? ['etcdserver: no leader', ...errors] : errors,
        isLearner: role === 'learner',
      }
    },
    async 'etcdserverpb.Maintenance/Defragment'(_request, call) {
      access.checkAdmin(call)
      // Nothing to do: unused memory is freed automatically.
      return { header: header() }
    },
    async 'etcdserverpb.Maintenance/Hash'(_request, call) {
      access.checkAdmin(call)
      return { header: header(), hash: store.status().hash }
    },
    async 'etcdserverpb.Maintenance/HashKV'({ revision }, call) {
      access.checkAdmin(call)
      const { hash, compactRevision, revision: now } = store.hash(Math.max(0, revision))
      return { header: header(now), hash, compact_revision: compactRevision }
    },
    async 'etcdserverpb.Maintenance/Snapshot'(_request, responses, call) {
      access.checkAdmin(call)
      await sendSnapshot(server, (blob, remaining_bytes) => responses.send({ header: header(), blob, remaining_bytes }))
    },
    async 'etcdserverpb.Maintenance/MoveLeader'({ targetID }, call) {
      access.checkAdmin(call)
      if (store.leader !== store.id) throw new EtcdError(status.failedPrecondition, 'etcdserver: not leader')
      if (!members().some(({ ID, isLearner }) => ID === targetID && !isLearner))
        throw new EtcdError(status.failedPrecondition, 'etcdserver: bad leader transferee')
      await store.transferLeadership(targetID)
      return { header: header() }
    },
    async 'etcdserverpb.Maintenance/Downgrade'() {
      throw new EtcdError(status.unimplemented, 'etcdserver: downgrade is not supported')
    },
  }
}

/**
 * Sends the state's blocks, padded to a multiple of 512 bytes and followed by their SHA-256. etcd's `snapshot save` expects that trailer.
 */
async function sendSnapshot({ store, secrets }: EtcdServer, send: (blob: Uint8Array, remaining: number) => Promise<void>): Promise<void> {
  const { blocks, release } = store.snapshot()
  const hash = secrets.sha256()
  const parts: Uint8Array[] = []
  let size = 0
  try {
    for (const block of blocks) {
      const head = new Uint8Array(4)
      new DataView(head.buffer).setUint32(0, block.length, true)
      parts.push(head, block)
      size += 4 + block.length
    }
  } finally {
    release()
  }
  parts.push(new Uint8Array((512 - (size % 512)) % 512))
  size += (512 - (size % 512)) % 512
  for (const part of parts) hash.update(part)
  parts.push(hash.digest())
  let remaining = size + 32
  for (const part of parts)
    for (let at = 0; at < part.length; at += chunkBytes) {
      const blob = part.subarray(at, at + chunkBytes)
      remaining -= blob.length
      await send(blob, remaining)
    }
}
