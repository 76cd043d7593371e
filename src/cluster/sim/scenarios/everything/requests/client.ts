/** A client that sends generated requests to changing API servers, and checks each response against the states of its namespace. */
import { sleep } from '../../../../../base/clock.js'
import { programmingErrorOf } from '../../../../../base/programming-error.js'
import type { KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import { keyOf, namespaces } from '../../../../../kubernetes/client/resources.js'
import type { Transport } from '../../../../../kubernetes/client/transport.js'
import type { User } from '../../controllers/user.js'
import { mustHold } from '../../scenario.js'
import type { CommitLogInvariant } from '../invariants.js'
import { strayValueIn } from '../stray-values.js'
import { current, disposable, names, type Step } from './draw.js'
import { encode } from './encode.js'
import { Fixtures, limited, type WebhookServer } from './fixtures.js'
import { acquireTimes, type Request, resourceOf, type Setting, type Subject } from './request.js'
import { objectProblem } from './rules.js'
import { type Exchange, type State, targetIn } from './transition.js'

const invariant: CommitLogInvariant = 'ResponseIsJustified'
const retryMs = { first: 50, max: 2_000 }

/** The cluster under test: the simulated one, or upstream's in the test that confirms the rules. */
export interface Stage {
  readonly user: User
  readonly servers: readonly { readonly name: string; readonly transport: Transport }[]
  readonly webhooks: WebhookServer
  /** Whether controllers maintain the quotas and the disruption budget. Otherwise the client writes their status. */
  readonly hasControllers: boolean
  /** Whether a controller may change the client's objects. */
  readonly hasOtherWriters: boolean
  /** Returns the namespace's state now, and a function that returns all its states from now until that call. */
  observe(): Promise<{ readonly state: State; statesSince(): Promise<readonly State[]> }>
}

/** What excuses a request that fails. Without faults, nothing does. */
export interface Faults {
  /** A fault can cause these codes, and any of 500 or above. */
  readonly injectedCodes: readonly number[]
  /** How long a request may keep failing. */
  readonly failingMsMax: number
}

const isRequest = (action: Step['action']): action is Request => 'verb' in action

const mayWrite = ({ verb, flaw, dryRun }: Request): boolean => verb !== 'get' && !flaw && !dryRun

function addWritten(objects: Set<string>, request: Request): void {
  const { verb, subject, name } = request
  if (mayWrite(request)) for (const one of verb === 'deletecollection' ? names : [name]) objects.add(`${subject}/${one}`)
}

export const describeStep = ({ namespace }: Setting, { action }: Step): string => `in ${namespace}: ${JSON.stringify(action)}`

export class RequestClient {
  readonly #stage: Stage
  readonly #setting: Setting
  readonly #steps: readonly Step[]
  readonly #subjects: ReadonlySet<Subject>
  readonly #hasLimits: boolean
  readonly #fixtures: Fixtures
  /** The objects with a write whose outcome is unknown. Such a write can take effect at any later time. */
  readonly #inDoubt = new Set<string>()
  /** The objects that the requests in progress may write. */
  readonly #contested = new Set<string>()
  /** How many requests were sent, and how many of them the servers have certainly finished. */
  readonly #counts = { sent: 0, finished: 0 }

  constructor(stage: Stage, setting: Setting, steps: readonly Step[]) {
    this.#stage = stage
    this.#setting = setting
    this.#steps = steps
    this.#subjects = new Set(steps.flatMap(({ action }) => (isRequest(action) ? action.subject : [])))
    this.#hasLimits = limited.some((subject) => this.#subjects.has(subject))
    this.#fixtures = new Fixtures(stage.user, setting)
  }

  /** Call it before the faults. A stale cache may accept what a new webhook would deny, so every server has to catch up. */
  async prepare(): Promise<void> {
    const { user, servers, webhooks, hasControllers } = this.#stage
    if (this.#steps.length === 0) return
    await user.create(namespaces, this.#setting.namespace)
    await this.#fixtures.acquire(acquireTimes[0])
    if (this.#hasLimits) {
      await this.#fixtures.createLimits()
      await (hasControllers ? this.#fixtures.untilCounted() : this.#fixtures.refill())
    }
    if (this.#subjects.has('Widget')) await this.#fixtures.createDefinition(webhooks)
    if (this.#setting.hasAdmission) await this.#fixtures.createWebhooks(webhooks)
    const read = { method: 'GET', path: `/api/v1/namespaces/${this.#setting.namespace}` }
    for (const { name, transport } of servers)
      await user.retry(`${name} responds`, async () => (await transport.request(read)).status === 200)
  }

  /** Takes some of the client's steps. Rejects with code 'Violated' at the first wrong response. */
  async run(steps: readonly Step[], faults?: Faults): Promise<void> {
    const running: Promise<void>[] = []
    for (const step of steps) {
      if (running.length === 0) {
        this.#contested.clear()
        await sleep(this.#stage.user.sim.context.clock, step.pauseMs)
      }
      if (step.prelude && !targetIn((await this.#stage.observe()).state, this.#setting, step.prelude)) {
        if (running.length > 0) addWritten(this.#contested, step.prelude)
        await this.#take({ ...step, action: step.prelude }, faults)
      }
      if (isRequest(step.action) && step.overlaps) addWritten(this.#contested, step.action)
      const done = this.#take(step, faults)
      // Promise.all() below reports its failure.
      done.catch(() => {})
      running.push(done)
      if (!step.overlaps) await Promise.all(running.splice(0))
    }
    await Promise.all(running)
  }

  /** Leaves nothing that waits for a finalizer, a node or a recount. */
  async cleanUp(deletesDefinition: boolean): Promise<void> {
    const { user, hasControllers } = this.#stage
    if (this.#setting.hasAdmission) await this.#fixtures.deleteWebhooks()
    if (hasControllers && this.#hasLimits) await this.#fixtures.deleteBudget()
    const { state } = await this.#stage.observe()
    for (const subject of this.#subjects) {
      const resource = resourceOf(this.#setting, subject)
      for (const { metadata } of state.filter(({ kind }) => kind === resource.kind)) {
        const key = keyOf({ metadata })
        if (metadata.finalizers?.length) await user.release(resource, key)
        if (disposable.includes(subject)) await user.delete(resource, key, { gracePeriodSeconds: 0, propagationPolicy: 'Background' })
        if (subject === 'Namespace') await this.#fixtures.finalize(key)
      }
    }
    if (deletesDefinition && this.#subjects.has('Widget')) await this.#fixtures.deleteDefinition()
  }

  /** Repeats a request until a response can be checked. */
  async #take({ action, turn }: Step, faults: Faults | undefined): Promise<void> {
    const { user, servers, hasControllers } = this.#stage
    const { clock } = user.sim.context
    if ('refill' in action) return hasControllers || !this.#hasLimits ? undefined : this.#fixtures.refill(action.refill)
    if ('acquireTime' in action) return this.#fixtures.acquire(action.acquireTime)
    if (!isRequest(action)) return this.#subjects.has('Widget') ? this.#fixtures.storeIn(action.storageVersion) : undefined
    const deadline = clock.monotonic() + (faults?.failingMsMax ?? 0)
    for (let attempt = 0; ; attempt++) {
      const { name, transport } = servers[(turn + attempt) % servers.length] as Stage['servers'][number]
      const { code, problem } = await this.#send(transport, action)
      if (code >= 500) addWritten(this.#inDoubt, action)
      if (!problem) return
      // A fault that serves reads from the past can meet the compaction.
      const mayBeFault = faults && (code >= 500 || faults.injectedCodes.includes(code) || (code === 410 && action.verb === 'get'))
      if (!mayBeFault || clock.monotonic() > deadline)
        mustHold([
          {
            invariant,
            objects: [`${action.verb} ${action.subject} ${this.#setting.namespace}/${action.name}`],
            message: `${name} ${problem}`,
          },
        ])
      await sleep(clock, Math.min(retryMs.first * 2 ** attempt, retryMs.max))
    }
  }

  async #send(transport: Transport, drawn: Request): Promise<{ code: number; problem: string | undefined }> {
    // The webhooks select by namespace.
    const setting = drawn.subject === 'Namespace' ? { ...this.#setting, hasAdmission: false } : this.#setting
    const { state, statesSince } = await this.#stage.observe()
    const request = completed(drawn, targetIn(state, setting, drawn))
    const finishedBefore = this.#counts.finished
    this.#counts.sent++
    const response = await transport.request(encode(setting, request)).catch((error: unknown) => {
      if (programmingErrorOf(error)) throw error
    })
    if (!response) return { code: 504, problem: `did not respond to ${JSON.stringify(request)}` }
    const { status: code, headers } = response
    if (code !== 504) this.#counts.finished++
    const hasRival = this.#counts.sent - finishedBefore > 1
    const text = new TextDecoder().decode(response.body)
    const body: KubeObject = headers['content-type']?.includes('json') ? JSON.parse(text) : { message: text }
    const { hasControllers } = this.#stage
    const exchange = { setting, request, code, body, hasControllers, hasWarning: 'warning' in headers, hasRival }
    const problem = strayValueIn(text) ?? this.#check(exchange, await statesSince())
    const refusal = code >= 300 ? ` (${body['message']})` : ''
    return { code, problem: problem && `responded with ${code}${refusal} to ${JSON.stringify(request)}, but ${problem}` }
  }

  /** A deletecollection is one deletion for each name. It fails if any of them does, and the others may then have been applied. */
  #check(exchange: Exchange, states: readonly State[]): string | undefined {
    const { request, code, hasRival } = exchange
    // A request that cannot write puts no object in doubt, but a later write can overtake it.
    const mayBeOvertaken = !mayWrite(request) && hasRival
    const isCollection = request.verb === 'deletecollection'
    const problems = (isCollection ? names : [request.name]).map((name) => {
      const hasOtherWrite = [this.#inDoubt, this.#contested].some((objects) => objects.has(`${request.subject}/${name}`))
      const isAlone = !this.#stage.hasOtherWriters && !mayBeOvertaken && !hasOtherWrite
      return objectProblem({ ...exchange, request: { ...request, name } }, states, isAlone)
    })
    if (!isCollection || code < 300) return problems.find(Boolean)
    addWritten(this.#inDoubt, request)
    return problems.includes(undefined) ? undefined : problems[0]
  }
}

/** Fills in what a client would take from the object that it has read. */
function completed(request: Request, known: KubeObject | undefined): Request {
  const { uid, resourceVersion, verb, subject } = request
  return {
    ...request,
    uid: uid === current ? known?.metadata.uid : uid,
    resourceVersion: resourceVersion === current ? known?.metadata.resourceVersion : resourceVersion,
    ...(known && verb === 'update' && subject === 'Pod' && { spec: known['spec'] as object }),
  }
}
