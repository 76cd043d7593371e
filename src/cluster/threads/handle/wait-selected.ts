/** cluster.waitFor() with a label selector. */
import { sleep } from '../../../base/clock.js'
import { codeOf, messageOf } from '../../../base/errors.js'
import { keyOf } from '../../../kubernetes/client/resources.js'
import { type Connection, unlessMissing } from './connection.js'
import type { Unstructured } from './kinds.js'
import { listAndWatch } from './list-watch.js'
import type { NamespaceOptions } from './options.js'
import { mustNotBeHeldUp } from './passed-states.js'
import { discoveryRetryMs, explainTimeout, type WaitCondition } from './wait.js'
import { ConditionError, checkOf, isAbsent } from './wait-condition.js'

/** The options of a wait for several objects. */
export interface SelectorWaitOptions extends NamespaceOptions {
  /** Selects objects by label, such as 'app=web'. */
  readonly labelSelector: string
}

/** What the wait still needs, for the error of a timeout. */
interface Unmet {
  readonly note: string
  readonly objects?: readonly Unstructured[]
}

type Verdict = { readonly result: Unstructured[] | undefined } | Unmet

async function verdictOn(objects: Unstructured[], condition: WaitCondition<Unstructured[]>): Promise<Verdict> {
  const count = `${objects.length} ${objects.length === 1 ? 'object matches' : 'objects match'} the selector`
  if (typeof condition === 'function') return (await condition(objects)) ? { result: objects } : { note: `${count}.`, objects }
  const check = checkOf(condition)
  if (check === isAbsent) return objects.length === 0 ? { result: undefined } : { note: `${count}.`, objects }
  // During a rollout, an old pod can stay Ready while it terminates.
  const lasting = objects.filter(({ metadata }) => !metadata.deletionTimestamp)
  if (lasting.length === 0)
    return { note: `No object matches the selector${objects.length > 0 ? ', except some that are being deleted' : ''}.` }
  const unmet = lasting.filter((object) => !check(object))
  return unmet.length === 0
    ? { result: lasting }
    : { note: `${count}. The condition does not hold for ${unmet.length}, such as ${unmet[0]?.metadata.name}.`, objects: unmet }
}

export async function waitForSelected(
  connection: Connection,
  type: unknown,
  condition: WaitCondition<Unstructured[]>,
  options: SelectorWaitOptions,
): Promise<Unstructured[] | undefined> {
  const { labelSelector, namespace } = options
  const name = `${typeof type === 'string' ? type : 'objects'} with the labels "${labelSelector}"`
  let last: Unmet = { note: 'The API server did not respond.' }
  const watch = async (given: string, signal: AbortSignal): Promise<Unstructured[] | undefined> => {
    const resource = await connection.mapper.byName(given, signal)
    const selection = { namespace: resource.namespaced ? namespace || 'default' : '', labelSelector, signal }
    const known = new Map<string, Unstructured>()
    // A list arrives as a series of events. The states between them never existed, so the condition is not checked until the list ends.
    let isListing = true
    for await (const event of listAndWatch(connection, resource, selection, () => (isListing = true))) {
      if (event === 'SYNCED') isListing = false
      else if (event.type === 'DELETED') known.delete(keyOf(event.object))
      else known.set(keyOf(event.object), event.object)
      if (isListing) continue
      const objects = [...known.keys()].sort().map((key) => known.get(key) as Unstructured)
      const verdict = await verdictOn(objects, condition).catch((error: unknown) => {
        if (error instanceof ConditionError) throw error
        return { note: `The ${typeof condition === 'string' ? 'JSONPath failed' : 'predicate threw'}: ${messageOf(error)}` }
      })
      if ('result' in verdict) return verdict.result
      last = verdict
      await mustNotBeHeldUp(connection, last.objects ?? [], condition, signal)
    }
    return undefined
  }
  try {
    return await connection.call(
      `wait for ${name} (${typeof condition === 'string' ? condition : 'predicate'})`,
      options,
      async (signal) => {
        if (typeof type !== 'string' || type.includes('/'))
          throw new ConditionError("with a labelSelector, name only a type, such as 'pods'")
        const isDeletion = checkOf(condition) === isAbsent
        for (;;) {
          try {
            return await watch(type, signal)
          } catch (error) {
            unlessMissing(error)
            // A misspelled type must not pass as deleted.
            if (isDeletion && codeOf(error) === 'UnknownResource') throw error
            // An operator may still be installing its CRD.
            last = { note: messageOf(error) }
            connection.mapper.invalidate()
            await sleep(connection.clock, discoveryRetryMs, signal)
          }
        }
      },
    )
  } catch (error) {
    const [object, ...others] = last.objects ?? []
    throw await explainTimeout(connection, error, object, { note: last.note, others })
  }
}
