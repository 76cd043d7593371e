/** Restarts a replica's actor so that it picks up a new log from its disk. */
import type { Context } from '../../kernel/context.js'
import type { Disk } from '../disk.js'
import { markReplaced } from './quarantine.js'

/** Marks the log of a replaced member as obsolete, and restarts the replica so that it rejoins (joining.ts). */
export function retireMember(context: Context, disk: Disk, member: number): void {
  context.log.warn('This member has been replaced', { member })
  context.spawn('restart as a new member', async () => {
    await markReplaced(disk)
    context.finish()
  })
}
