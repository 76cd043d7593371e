/**
 * Opens a replica's log, or says that it has none: only then is it decided who it is. With an empty disk it is a member of the first day
 * where the cluster begins now, or where there are no others; else it must ask to be taken in (joining.ts).
 */
import { CodedError } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { ReplicaSettings } from '../config.js'
import type { Disk } from '../disk.js'
import { openWal, type Wal, type WalState } from '../wal.js'
import { contentsOf } from './aside.js'

/** Throws code 'LogMissing', details {state: 'empty' | 'lost'}, and as openWal does. */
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
