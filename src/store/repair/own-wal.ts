/**
 * Opens a replica's WAL, which determines its member id. With an empty disk, the replica becomes a founding member if the cluster is
 * starting for the first time or has only one replica. Otherwise it must ask to join (joining.ts).
 */
import { CodedError } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { ReplicaSettings } from '../config.js'
import type { Disk } from '../disk.js'
import { openWal, type Wal, type WalState } from '../wal.js'
import { contentsOf } from './quarantine.js'

/** Throws code 'LogMissing' with details {state: 'empty' | 'lost'}, and the errors of openWal. */
export async function openOwnWal(
  context: Context,
  { id, peers, cluster, founding, segmentBytesMax }: ReplicaSettings,
  disk: Disk,
): Promise<{ readonly wal: Wal; readonly state: WalState }> {
  const options = { replica: id, cluster, segmentBytesMax }
  const contents = await contentsOf(disk)
  const isFirstStart = founding && context.self.incarnation === 1
  // An interrupted first start can leave a log file with nothing in it.
  if (contents === 'log') return openWal(disk, isFirstStart ? { ...options, member: id } : options)
  if (contents === 'empty' && (isFirstStart || peers.length === 1)) return openWal(disk, { ...options, member: id })
  const why = contents === 'empty' ? 'its disk is empty' : 'its data was lost, or was damaged and moved aside'
  throw new CodedError('LogMissing', `Cannot open the log: ${why}`, { details: { state: contents } })
}
