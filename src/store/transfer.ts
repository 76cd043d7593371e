/** Leadership transfer. A follower forwards the request to the leader. */
import { defined } from '../base/assert.js'
import { CodedError } from '../base/errors.js'
import type { Context } from '../kernel/context.js'
import { noNode } from './raft/types.js'
import type { Replica } from './replica.js'

/**
 * Transfers leadership to a voter, by default the active one with the longest log. Resolves when another member leads. Rejects with
 * 'NoLeader' if that is not the named target or none has taken over within `timeoutMs`, and with 'InvalidRequest' if the target is not a
 * voter.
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
  // Prefer active voters, but accept others: a newly elected leader has not heard from any yet.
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
      if (to === undefined || replica.leader === to) resolve()
      else reject(new CodedError('NoLeader', `Cannot transfer leadership to "${to}": "${replica.leader}" has won an election instead`))
    })
    replica.transferLeadership(target)
  })
}
