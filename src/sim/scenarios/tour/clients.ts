/**
 * API clients whose observations are checked. One lists and watches pods, and its events are compared with the changes in the store.
 * Several others concurrently create, update and delete a few ConfigMaps, and their history must be linearizable.
 */
import { sleep } from '../../../base/clock.js'
import type { Obligation } from '../../../base/obligations.js'
import { createHistoryRecorder } from '../../../chaos/history.js'
import { checkLinearizable, describeCounterexample } from '../../../chaos/invariants/linearizable.js'
import { type ApiObjectInput, type ApiObjectOutput, apiObjectModel } from '../../../chaos/invariants/models/api-object.js'
import {
  checkObjectWatches,
  type ObjectChange,
  type ObjectVersion,
  type ObjectWatchEvent,
  type ObjectWatchRequest,
} from '../../../chaos/invariants/object-watch.js'
import type { ObjectEvent } from '../../../chaos/invariants/observed.js'
import type { Violation } from '../../../chaos/invariants/violation.js'
import { type ApiObject, configMaps, pods } from '../../../client/resources.js'
import { reasonOf } from '../../../client/status-error.js'
import type { ScenarioContext } from '../../scenario-context.js'
import { configMap, namespace } from './objects.js'

export interface CheckedClients {
  /** Records a change in the store. Call it in revision order. */
  changed(event: ObjectEvent): void
  /** Returns the violations in the recorded history, and reports how much of it was checked. */
  violations(onMeasured?: (obligation: Obligation) => void): readonly Violation[]
}

const clients = 3
const operationsEach = 30
const names = ['register-1', 'register-2']

/** Starts the clients. The watcher runs until `signal` aborts, and `written` resolves when the writers finish. */
export function startClients(sim: ScenarioContext, signal: AbortSignal): CheckedClients & { readonly written: Promise<unknown> } {
  const { clock } = sim.context
  const recorder = createHistoryRecorder<ApiObjectInput, ApiObjectOutput, ObjectWatchRequest, ObjectWatchEvent>(() => clock.monotonic())
  const changes: ObjectChange[] = []
  sim.context.spawn('watcher', () => watchPods(sim, recorder, signal))
  const written = Promise.all(Array.from({ length: clients }, (_, i) => write(sim, recorder, `writer-${i + 1}`)))
  return {
    written,
    changed({ type, object }) {
      if (object.kind === 'Pod') changes.push({ type, ...versionOf(object as ApiObject) })
    },
    violations(onMeasured) {
      const { operations, watches } = recorder.history()
      const verdict = checkLinearizable(apiObjectModel, operations, { stepsMax: 500_000 })
      const measured = verdict.verdict === 'unknown' ? 0 : operations.filter(({ outcome }) => outcome === 'ok').length
      const unmet = verdict.verdict === 'unknown' ? 'The linearizability check gave up' : 'No client operation succeeded'
      onMeasured?.({ measured, met: `linearizability of ${measured} successful operations`, unmet })
      const wrong: Violation[] =
        verdict.verdict === 'illegal'
          ? [{ invariant: 'Linearizable', objects: names, message: describeCounterexample(apiObjectModel, verdict.counterexample) }]
          : []
      return [...wrong, ...checkObjectWatches(watches, new Map([['pods', changes]]))]
    },
  }
}

type Recorder = ReturnType<typeof createHistoryRecorder<ApiObjectInput, ApiObjectOutput, ObjectWatchRequest, ObjectWatchEvent>>

function versionOf({ metadata }: ApiObject): ObjectVersion {
  const { namespace = '', name, uid = '', resourceVersion = '' } = metadata
  return { namespace, name, uid, resourceVersion }
}

/** In a loop: lists the pods, waits, and watches from the list's resourceVersion. */
async function watchPods({ client, context }: ScenarioContext, recorder: Recorder, signal: AbortSignal): Promise<void> {
  const random = context.random.fork('watcher')
  for (let i = 1; !signal.aborted; i++) {
    try {
      const { items, resourceVersion } = await client.list(pods, { namespace, signal })
      await sleep(context.clock, random.between(100, 2_000), signal)
      const watch = recorder.watching(`watcher-${i}`, {
        resource: 'pods',
        namespace,
        list: { resourceVersion, items: items.map(versionOf) },
      })
      const gone = new AbortController()
      const end = (): void => gone.abort()
      signal.addEventListener('abort', end, { once: true })
      const timer = context.clock.after(random.between(1_000, 10_000), end)
      try {
        for await (const event of await client.watch(pods, { namespace, resourceVersion, signal: gone.signal })) {
          const { resourceVersion: revision } = versionOf(event.object as ApiObject)
          const seen: ObjectWatchEvent =
            event.type === 'BOOKMARK'
              ? { type: 'BOOKMARK', resourceVersion: revision }
              : { type: event.type, ...versionOf(event.object as ApiObject) }
          watch.received({ revision: Number(revision), events: [seen] })
        }
        watch.closed()
      } catch {
        watch.closed('Broken')
      }
      timer.cancel()
      signal.removeEventListener('abort', end)
    } catch {
      // The list fails while the API server is down.
      await sleep(context.clock, 200).catch(() => {})
    }
  }
}

/** Runs one writer, which gets, creates, updates and deletes, with and without preconditions. */
async function write({ client, context }: ScenarioContext, recorder: Recorder, name: string): Promise<void> {
  const random = context.random.fork(name)
  const read = new Map<string, { readonly value: string; readonly resourceVersion: string }>()
  for (let i = 0; i < operationsEach; i++) {
    await sleep(context.clock, random.between(5, 120))
    const key = random.pick(names)
    const value = `${name}/${i}`
    const known = random.chance(0.7) ? read.get(key) : undefined
    const guard = known ? { expected: known.value } : {}
    const dice = random.float()
    if (dice < 0.35) {
      await record(recorder, name, { type: 'get', key }, async () => {
        const { data, metadata } = await client.get(configMaps, key, { namespace })
        read.set(key, { value: data?.['value'] ?? '', resourceVersion: metadata.resourceVersion ?? '' })
        return { type: 'value', value: data?.['value'] ?? '' }
      })
    } else if (dice < 0.5) {
      await record(recorder, name, { type: 'create', key, value }, async () => {
        await client.create(configMaps, configMap(key, {}, { value }))
        return { type: 'done' }
      })
    } else if (dice < 0.85) {
      await record(recorder, name, { type: 'update', key, value, ...guard }, async () => {
        await client.update(configMaps, configMap(key, known ? { resourceVersion: known.resourceVersion } : {}, { value }))
        return { type: 'done' }
      })
    } else
      await record(recorder, name, { type: 'delete', key, ...guard }, async () => {
        await client.delete(configMaps, key, { namespace, ...(known ? { preconditions: { resourceVersion: known.resourceVersion } } : {}) })
        return { type: 'done' }
      })
  }
}

async function record(recorder: Recorder, name: string, input: ApiObjectInput, act: () => Promise<ApiObjectOutput>): Promise<void> {
  const operation = recorder.called(name, input)
  try {
    operation.ok(await act())
  } catch (error) {
    const reason = reasonOf(error)
    if (reason === 'NotFound' || reason === 'AlreadyExists' || reason === 'Conflict') operation.ok({ type: 'error', reason })
    else operation.unknown()
  }
}
