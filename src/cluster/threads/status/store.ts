/** Problems of the store. */
import { messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { Alarm, ReplicaStatus, StoreProtocol } from '../../../store/protocol.js'
import type { ActorInfo } from '../handle/actor-info.js'
import type { ClusterStore } from '../handle/store.js'
import type { Problem } from './types.js'

/** What a replica shows to inspection. One without a usable log gives only the reason. */
type Details = Partial<ReplicaStatus> & { readonly joining?: boolean; readonly reason?: string }

const detailsOf = ({ details }: ActorInfo): Details => details ?? {}

const alarmMessages: Readonly<Record<Alarm['type'], string>> = {
  noSpace: 'Alarm NOSPACE: the database quota is exceeded, so writes fail. Delete objects, compact, and run "etcdctl alarm disarm"',
  corrupt: "Alarm CORRUPT: a member's data is corrupt",
}

const alarmProblems = (alarms: readonly Alarm[]): Problem[] =>
  [...new Set(alarms.map(({ type }) => type))].map((type) => ({ actor: 'store', message: alarmMessages[type] }))

/** A replica that is only slow to respond counts as working. */
export function lostQuorum(replicas: readonly ActorInfo[]): Problem[] {
  const down = replicas.filter((one) => one.state !== 'running' || detailsOf(one).joining)
  const hasLeader = replicas.some((one) => !down.includes(one) && detailsOf(one).role === 'leader')
  if (hasLeader || down.length === 0 || down.length * 2 < replicas.length) return []
  const names = down.map(({ name }) => name).join(', ')
  return [{ actor: 'store', message: `No quorum, so no request works: ${down.length} of ${replicas.length} replicas are down (${names})` }]
}

export function replicaProblems(replicas: readonly ActorInfo[]): Problem[] {
  const joining = replicas.filter((one) => detailsOf(one).joining)
  return [
    ...alarmProblems(replicas.flatMap((one) => detailsOf(one).alarms ?? [])),
    ...joining.map((one) => ({ actor: one.name, message: `It has no usable data and is waiting to rejoin: ${detailsOf(one).reason}` })),
  ]
}

/** The replicas that run but do not serve. One that was removed on request is stalled too, and is no problem. */
export async function stalledReplicas(replicas: readonly ActorInfo[], store: Pick<ClusterStore, 'status'>): Promise<Problem[]> {
  const suspects = replicas
    .filter((one) => one.state !== 'paused' && (detailsOf(one).stalled || detailsOf(one).leader === 0))
    .map(({ name }) => name)
  if (suspects.length === 0) return []
  return (await store.status()).replicas.flatMap(({ name, message }) =>
    message && suspects.includes(name) ? { actor: name, message } : [],
  )
}

/** Rejects if the external etcd behind this proxy does not serve reads. Resolves with its alarms. */
export async function checkEtcd(context: Context, proxy: string, endpoints: readonly string[], timeoutMs: number): Promise<Problem[]> {
  try {
    return alarmProblems((await context.actor<StoreProtocol>(proxy).call('alarm', { action: 'get' }, { timeoutMs })).alarms)
  } catch (cause) {
    throw new Error(`Cannot use etcd at ${endpoints.join(', ')}: ${messageOf(cause)}`, { cause })
  }
}
