/** A replica that goes on with another log than the one it runs with: it is started again, and finds what is on its disk by then. */
import { CodedError } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { Disk } from '../disk.js'
import { noteReplaced } from './aside.js'

/** Ends the replica without calling that a failure where the stage can tell the two apart; `code` and `why` are for where it cannot. */
export function startAnew(context: Context, code: 'StoreJoined' | 'StoreReplaced', why: string): void {
  if (context.finish) context.finish()
  else context.crash(new CodedError(code, why))
}

/** Another member stands at the place of this one now, whose log counts no more (joining.ts). */
export function giveUpPlace(context: Context, disk: Disk, member: number): void {
  context.log.warn('This member has been replaced', { member })
  context.spawn('begin anew', async () => {
    await noteReplaced(disk)
    startAnew(context, 'StoreReplaced', 'Restarting the replica: its member has been replaced')
  })
}
