/** Giving the lead away, from whatever replica it is asked. */
import { defined } from '../base/assert.js'
import { CodedError } from '../base/errors.js'
import type { Context } from '../kernel/context.js'
import { noNode } from '../raft/types.js'
import type { Replica } from './replica.js'

/**
 * Gives the lead to a voter, by default the one with the longest log. Resolves when somebody else leads. Rejects with 'NoLeader' when
 * nobody took over within `timeoutMs`, 'InvalidRequest' for who is no voter.
 */
export async function transferLeadership(
  { clock }: Context,
  replica: Replica,
  { id, to, timeoutMs }: { readonly id: number; readonly to: number | undefined; readonly timeoutMs: number },
): Promise<void> {
  const { leader, progress, members } = replica.raftStatus()
  if (leader === noNode) throw new CodedError('NoLeader', 'Cannot transfer leadership: no leader is known')
  if (leader !== id) {
    await defined(replica.peer(leader), 'the leader is a replica').call('transferLeadership', to === undefined ? {} : { to })
    return
  }
  const others = [...progress].filter(([other]) => other !== leader && members.voters.includes(other))
  // A leader that has only just been elected has heard of nobody yet.
  const [next] = others.sort(([, a], [, b]) => Number(b.recentActive) - Number(a.recentActive) || b.match - a.match)
  const target = to ?? next?.[0]
  if (target === leader) return
  if (target === undefined || !members.voters.includes(target))
    throw new CodedError(
      'InvalidRequest',
      `Cannot transfer leadership: ${target === undefined ? 'there is no other voter' : `"${target}" is not a voter`}`,
    )
  await new Promise<void>((resolve, reject) => {
    const timer = clock.after(timeoutMs, () => {
      listening.cancel()
      reject(new CodedError('NoLeader', `The leadership transfer to "${target}" timed out; its outcome is unknown`))
    })
    const listening = replica.onChange(() => {
      if (replica.leader === id || replica.leader === noNode) return
      timer.cancel()
      listening.cancel()
      resolve()
    })
    replica.giveLeadTo(target)
  })
}
