/** A call outside a session. Its client can hold no object, so checkpoints have names, and a fault's hits are counted on request. */
import type { InjectedFault } from '../handle/chaos.js'
import type { WarningListener } from '../handle/drivers/api-warnings.js'
import type { Checkpoint } from '../handle/types.js'
import type { Cluster } from '../types.js'
import { invalidCall, invoke } from './invoke.js'
import { factsOf } from './methods.js'
import type { NamedCheckpoints } from './named-checkpoints.js'
import type { Fields } from './wire.js'

interface Target {
  readonly cluster: Cluster
  readonly checkpoints: NamedCheckpoints
}

/** `left` is aborted when the client disconnects. */
export async function singleCall(
  { cluster, checkpoints }: Target,
  method: string,
  fields: Fields,
  left: AbortSignal,
  onWarning: WarningListener,
): Promise<unknown> {
  const facts = factsOf(method)
  if (facts?.api === 'session') throw invalidCall(method, 'it streams, and so needs connectCluster()')
  if (method === 'checkpoint') {
    const { name, ...options } = fields
    if (typeof name !== 'string' || !/^.{1,253}$/.test(name)) throw invalidCall(method, '"name" must be a string of 1 to 253 characters')
    return checkpoints.save(name, () => invoke(cluster, method, options) as Promise<Checkpoint>)
  }
  if (method === 'reset')
    return invoke(cluster, method, { ...fields, checkpoint: checkpoints.get((fields['checkpoint'] ?? undefined) as string) })
  if (method === 'chaos.inject') {
    const { countHits = false, ...fault } = fields
    if (typeof countHits !== 'boolean') throw invalidCall(method, '"countHits" must be a boolean')
    const { hits, ...injected } = (await invoke(cluster, method, fault)) as InjectedFault
    return countHits ? { ...injected, hits: await hits() } : injected
  }
  return invoke(cluster, method, fields, facts?.onlyWaits ? left : undefined, onWarning)
}
