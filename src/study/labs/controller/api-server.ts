/** The actor `api` of the controller lab. It serves the controller and the scenario, and exposes the first broken rule. */
import type { ActorContext } from '../../user-actors/types.js'
import { type ApiObject, backup, type Child, type Database, find, type Kind, kinds, type Spec, type Target } from './objects.js'
import { workLeft } from './rules.js'
import { ObjectStore } from './store.js'
import { type Listing, Watches } from './watches.js'

const convergeMs = 10_000
const restMs = 2_000
/** More requests than this at one virtual instant count as a busy loop, which would keep virtual time from passing. */
const burstMax = 1_000

function describe(object: ApiObject): string {
  if (object.kind !== 'Database') return `${object.uid} of ${object.owner}${object.kind === 'Pod' ? `, version ${object.version}` : ''}`
  const { uid, spec, finalizers, deleting } = object
  return `${uid}, ${deleting ? 'deleting' : `${spec.replicas} of version ${spec.version}`}, finalizers [${finalizers}]`
}

export class ApiServer {
  readonly #context: ActorContext
  readonly #store: ObjectStore
  readonly #watches: Watches
  readonly #hasOldLists: boolean
  #burst = { at: 0, requests: 0 }
  #onWrite: (() => void) | undefined

  constructor(context: ActorContext, hasOldLists: boolean) {
    let shown = {}
    this.#context = context
    this.#hasOldLists = hasOldLists
    this.#store = new ObjectStore(() => {
      shown = Object.fromEntries(kinds.flatMap((kind) => this.#store.objects[kind].map((one) => [`${kind} ${one.name}`, describe(one)])))
      this.#watches.notify()
      this.#onWrite?.()
    })
    this.#watches = new Watches(context, this.#store.history)
    context.expose(() => ({ ...shown, grader: this.#store.violation ?? null }))
  }

  // The controller's requests.

  list(): Listing {
    return this.#watches.list(this.#hasOldLists)
  }

  get(target: Target): ApiObject | undefined {
    this.#countRequest()
    return find(this.#store.objects, target)
  }

  create(child: Child): ApiObject {
    this.#countRequest()
    return this.#store.create(child)
  }

  update(database: Database): Database {
    this.#countRequest()
    return this.#store.update(database)
  }

  delete(target: Target): void {
    this.#countRequest()
    this.#store.delete(target)
  }

  // The scenario's requests.

  createDatabase({ name, spec }: { readonly name: string; readonly spec: Spec }): void {
    // If an earlier Database with this name is still waiting for its backup, finish the backup so that the old object is removed.
    this.#store.editDatabase(name, ({ finalizers }) => ({ finalizers: finalizers.filter((one) => one !== backup) }))
    this.#store.createDatabase(name, spec)
  }

  editDatabase({ name, ...edit }: Partial<Database> & { readonly name: string }): void {
    this.#store.editDatabase(name, () => edit)
  }

  startBackup(name: string): void {
    this.#store.editDatabase(name, ({ finalizers }) => ({ finalizers: [...new Set([...finalizers, backup])] }))
  }

  evict(name: string): void {
    this.#store.evict(name)
  }

  stall(stalled: readonly Kind[]): void {
    this.#watches.stall(stalled)
  }

  prolongStalls(ms: number): void {
    this.#watches.prolong(ms)
  }

  /**
   * Waits until the controller has no work left, or until `writes` more writes have happened. On a timeout, it returns a description of the
   * remaining work.
   */
  async progress(writes?: number): Promise<string | undefined> {
    const { after, now } = this.#context
    const start = now()
    const goal = this.#store.revision + (writes ?? Number.POSITIVE_INFINITY)
    while (workLeft(this.#store.objects) && this.#store.revision < goal) {
      const leftMs = Math.max(start, this.#watches.resumeAt) + convergeMs - now()
      if (leftMs <= 0) return workLeft(this.#store.objects)
      const timer = after(leftMs, () => this.#onWrite?.())
      await new Promise<void>((resolve) => (this.#onWrite = resolve))
      timer.cancel()
    }
    return undefined
  }

  /** Waits until `restMs` after the last stall ends. Returns true if nothing was written meanwhile and the controller has no work left. */
  async rests(): Promise<boolean> {
    const { now, sleep } = this.#context
    const { revision } = this.#store
    await sleep(Math.max(0, this.#watches.resumeAt - now()) + restMs)
    return revision === this.#store.revision && !workLeft(this.#store.objects)
  }

  #countRequest(): void {
    const at = this.#context.now()
    this.#burst = { at, requests: at === this.#burst.at ? this.#burst.requests + 1 : 1 }
    if (this.#burst.requests > burstMax) this.#store.violation ??= `Rest: the controller sent ${burstMax} requests without a pause`
  }
}
