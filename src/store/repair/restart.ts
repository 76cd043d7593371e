/** Restarts a replica's actor so that it picks up a new log from its disk. */
import { CodedError } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { Disk } from '../disk.js'
import { markReplaced } from './quarantine.js'

/** Exits cleanly if the host supports that. Otherwise crashes with `code` and `why`. */
export function restartReplica(context: Context, code: 'StoreJoined' | 'StoreReplaced', why: string): void {
  if (context.finish) context.finish()
  else context.crash(new CodedError(code, why))
}

/** Marks the log of a replaced member as obsolete, and restarts the replica so that it rejoins (joining.ts). */
export function retireMember(context: Context, disk: Disk, member: number): void {
  context.log.warn('This member has been replaced', { member })
  context.spawn('restart as a new member', async () => {
    await markReplaced(disk)
    restartReplica(context, 'StoreReplaced', 'Restarting the replica: its member has been replaced')
  })
}
