/** The public types of `troupe/actors`. */
import type { Timer } from '../../base/clock.js'
import type { Logger } from '../../base/log.js'
import type { Random } from '../../base/random.js'
import type { ExpectedCrash } from '../../cluster/sim/crash-watch.js'

/** Takes the message and the sender's name. Other messages are handled while one awaits. */
export type Handler = (message: never, from: string) => unknown

/** Message handlers by name. */
export type Handlers = Record<string, Handler>

/** What an actor may return: its handlers, or an instance whose methods are its handlers. */
export type HandlerSource = Handlers | (object & { readonly then?: never })

/** Runs at every start and restart of an actor. Its local variables are the state that a crash loses. */
export type Actor<Config = undefined, H extends object = Handlers, State extends object = AnyState> = (
  context: ActorContext<State>,
  config: Config,
) => H | Promise<H>

/** The state of an actor that declares none. */
// biome-ignore lint/suspicious/noExplicitAny: the values are the user's, and `unknown` would need a cast in every invariant.
export type AnyState = Record<string, any>

type AnyActor = (context: never, config: never) => object
type UntypedActor = Actor<never, Record<string, (message?: unknown) => unknown>>
type MethodsOf<T> = T extends Handlers ? T : { [K in keyof T as T[K] extends Handler ? K : never]: Extract<T[K], Handler> }
/** The message handlers of an actor: the methods of the object that it returns. */
export type HandlersOf<A extends AnyActor> = Extract<MethodsOf<Awaited<ReturnType<A>>>, Handlers>
/** The argument list for sending to a handler. The message is optional if the handler accepts `undefined`, or declares no type. */
export type MessageOf<F extends Handlers[string]> = [Parameters<F>[0]] extends [never]
  ? [message?: unknown]
  : undefined extends Parameters<F>[0]
    ? [message?: Parameters<F>[0]]
    : [message: Parameters<F>[0]]

/** Refers to an actor by name, across restarts. Messages and replies are copied. They are JSON values, Sets, Maps, Dates, BigInts or bytes. */
export interface ActorRef<H extends Handlers> {
  /** Waits for the handler's result. After 'ActorDown' or 'DeadlineExceeded', the handler may or may not have run. */
  call<M extends keyof H & string>(
    method: M,
    ...rest: [...MessageOf<H[M]>, options?: { readonly timeoutMs?: number }]
  ): Promise<Awaited<ReturnType<H[M]>>>
  /** Sends without waiting. The message is lost if the receiver is down. */
  cast<M extends keyof H & string>(method: M, ...rest: MessageOf<H[M]>): void
}

/** What actors and scenarios use in place of Date, setTimeout and Math.random, so that a seed can replay them. */
export interface Environment {
  /** `actor<typeof counter>('a')` checks messages and replies against that actor's handlers. */
  actor<A extends AnyActor = UntypedActor>(name: string): ActorRef<HandlersOf<A>>
  /** Milliseconds since 1970. */
  now(): number
  /** Resolves after `ms` milliseconds, which are virtual in a simulation. */
  sleep(ms: number): Promise<void>
  /** Random numbers from the run's seed. */
  readonly random: Random
  /** Writes log records, which the `onLog` option receives. */
  readonly log: Logger
}

/** Values, of the same types as messages, that survive the actor's crashes, until the run ends. A write is atomic. */
export interface StableStorage {
  /** Returns the stored value, or undefined if there is none. */
  get<T = unknown>(key: string): T | undefined
  /** Stores a value. `undefined` deletes the key. */
  set(key: string, value: unknown): void
}

/** The storage of an actor that declares its state. */
export interface StorageOf<State> {
  /** Returns the stored value, or undefined if there is none. */
  get<Key extends keyof State & string>(key: Key): State[Key] | undefined
  /** Stores a value. `undefined` deletes the key. */
  set<Key extends keyof State & string>(key: Key, value: State[Key] | undefined): void
}

/** `State` declares the values that the actor stores or exposes, which the system's properties then read with their types. */
export interface ActorContext<State extends object = AnyState> extends Environment {
  /** The actor's name. */
  readonly name: string
  /** 1 at the first start, and one more at each restart. */
  readonly incarnation: number
  /** Values that survive the actor's crashes. */
  readonly storage: string extends keyof State ? StableStorage : StorageOf<State>
  /** Calls `run` once, after `ms` milliseconds. */
  after(ms: number, run: () => unknown): Timer
  /** Calls `run` every `ms` milliseconds. */
  every(ms: number, run: () => unknown): Timer
  /** Reports each start and exit of another actor. Partitions do not affect it. */
  monitor(name: string, listener: (state: 'up' | 'down') => unknown): { cancel(): void }
  /** Exits normally. */
  stop(): void
  /** Shows local variables to invariants and the trace viewer. `read` returns an object of data, and is called after each event. */
  expose(read: () => Partial<State>): void
}

export interface WorkerOptions<Config> {
  /** The actor's second argument. Each incarnation gets a copy. */
  readonly config?: Config
  /** Restart always ('permanent', the default), only after a failure ('transient') or never ('temporary'). */
  readonly restart?: 'permanent' | 'transient' | 'temporary'
}

export interface SupervisorOptions {
  /** Restart the failed child ('one-for-one', the default), it and the later ones ('rest-for-one'), or all ('one-for-all'). */
  readonly strategy?: 'one-for-one' | 'rest-for-one' | 'one-for-all'
  /** The supervisor gives up after more than `maxRestarts` (default 10) within `periodMs` (default 5000). */
  readonly maxRestarts?: number
  /** The time within which restarts count towards `maxRestarts`. Default 5000. */
  readonly periodMs?: number
  /** The wait before a child is restarted. Default 0. */
  readonly restartDelayMs?: number
}

export interface WorkerDefinition<H extends object = object, State extends object = AnyState> extends WorkerOptions<unknown> {
  /** Distinguishes it from a supervisor. */
  readonly type: 'worker'
  /** The function that is called at each start. */
  readonly actor: Actor<never>
  /** Only for the compiler. It is never set. */
  readonly types?: { readonly handlers: H; readonly state: State }
}

export interface SupervisorDefinition<Workers = unknown> extends SupervisorOptions {
  /** Distinguishes it from a worker. */
  readonly type: 'supervisor'
  /** Its workers and supervisors by name, in the order in which they start. */
  readonly children: Readonly<Record<string, WorkerDefinition | SupervisorDefinition>>
  /** Only for the compiler. It is never set. */
  readonly types?: { readonly workers: Workers }
}

type Intersection<Union> = (Union extends unknown ? (one: Union) => void : never) extends (all: infer All) => void ? All : never

/** The workers among these children and below them, by name. */
export type WorkersOf<Children> = {
  [Name in keyof Children as Children[Name] extends WorkerDefinition ? Name : never]: Children[Name]
} & Intersection<{ [Name in keyof Children]: Children[Name] extends SupervisorDefinition<infer Below> ? Below : never }[keyof Children]>

/** A reference with the handlers of this worker. */
export type RefTo<Worker> = Worker extends WorkerDefinition<infer H> ? ActorRef<HandlersOf<() => H>> : never

/** One actor's name, or several. */
export type Names = string | readonly string[]

/** Ends a fault. */
export type Heal = () => Promise<void>

/** The scenario's handle on the running system. */
export interface System<Workers = unknown> extends Environment {
  /** Refers to one of the root's workers. Messages and replies have the types of its handlers. */
  actor<Name extends keyof Workers & string>(name: Name): RefTo<Workers[Name]>
  /** For a name that the compiler does not know, pass the actor's type. */
  actor<A extends AnyActor = UntypedActor>(name: string): ActorRef<HandlersOf<A>>
  /** Polls `check` until it is truthy, retrying if it throws. Rejects after `timeoutMs` (default 10,000), quoting `what`. */
  until(what: string, check: () => unknown, options?: { readonly timeoutMs?: number }): Promise<void>
  /** Runs one operation and records it for the `linearizable` check. If `run` throws, the operation may take effect later, or never. */
  record<Output>(input: unknown, run: () => Output | Promise<Output>): Promise<Output>
  /** Resolves with one of the options, up to `withinMs` later (default 0). The model checker searches both; elsewhere they are random. */
  choose<Option extends string>(options: readonly Option[], timing?: { readonly withinMs?: number }): Promise<Option>
  /** Crashes an actor, and resolves when it is down. Its supervisor decides what follows. */
  kill(name: string): Promise<void>
  /** Starts an actor again, stopping it first if it runs. */
  restart(name: string): Promise<void>
  /** Suspends message handling and timers. */
  pause(actors: Names): Promise<Heal>
  /** Cuts the network between two groups. Casts are lost; calls and replies wait until it heals. */
  partition(one: Names, other: Names): Promise<Heal>
  /** Delays the messages from one group to another by `ms` milliseconds. */
  delay(from: Names, to: Names, ms: number): Promise<Heal>
  /** Loses casts. The default probability is 1. */
  drop(from: Names, to: Names, probability?: number): Promise<Heal>
  /** Delivers casts twice. The default probability is 1. */
  duplicate(from: Names, to: Names, probability?: number): Promise<Heal>
}

/** The most faults of each kind that the model checker may choose in one run. Each defaults to 0. */
export interface FaultBudget {
  /** Casts, calls and replies that are lost. A caller gets 'DeadlineExceeded'. */
  readonly drops?: number
  /** Casts that arrive twice. The copy can arrive late. */
  readonly duplicates?: number
  /** Messages that overtake earlier casts from the same sender to the same receiver. */
  readonly reorders?: number
  /** Timers that fire while messages are in flight. Those messages become late. */
  readonly delays?: number
  /** Cuts of the network between actors. */
  readonly partitions?: number
  /** Crashes of actors, which lose everything but their storage. */
  readonly crashes?: number
  /** The actors that may crash. Default: all. */
  readonly crashable?: readonly string[]
  /** How long a delay, a partition or an actor's downtime can last. Faults end this long after the scenario returns. Default 1000. */
  readonly longestMs?: number
  /** What a search may pass without: kinds of fault that never act, idle faults of the 'scenario', and 'timers' that stay pending. */
  readonly optional?: readonly ('drops' | 'duplicates' | 'reorders' | 'delays' | 'partitions' | 'crashes' | 'scenario' | 'timers')[]
}

/** Each actor's stored values and, while it runs, the values that it exposes. */
export type States<Workers = unknown> = Readonly<Record<string, Readonly<AnyState>>> & {
  readonly [Name in keyof Workers]: Workers[Name] extends WorkerDefinition<object, infer State> ? Readonly<Partial<State>> : never
}

/** Properties by name. Each returns true if it holds. Otherwise it returns false, or throws an error that says why. */
export type Properties<Workers = unknown> = Readonly<Record<string, (actors: States<Workers>) => boolean>>

/** What the recorded operations would return if they ran one at a time. */
export interface SequentialSpec {
  /** The state before the first operation. */
  readonly initial: unknown
  /** Returns the state after an operation, and the output that the operation must have. */
  // biome-ignore lint/suspicious/noExplicitAny: as in AnyState.
  apply(state: any, input: any): { readonly state: unknown; readonly output?: unknown }
}

export interface SystemOptions<Workers = unknown, Value = unknown> {
  /** The heading in the trace viewer. */
  readonly title?: string
  /** A question for the reader, which the trace viewer shows under the title. */
  readonly question?: string
  /** The top of the supervision tree. */
  readonly root: SupervisorDefinition<Workers>
  /** Runs when every actor has started. The run ends when it returns, and fails if it throws. */
  readonly scenario: (system: System<Workers>) => Value | Promise<Value>
  /** If it is set, any other crash fails the run. Otherwise only failed assertions and programming errors do. */
  readonly expectedCrashes?: readonly ExpectedCrash[]
  /** Must hold after every event of a simulation. */
  readonly invariants?: Properties<Workers>
  /** Must all come to hold after the faults end, and keep holding. The time limit follows the system's timers. */
  readonly eventually?: Properties<Workers>
  /** Each must hold in some state of some run. Otherwise the search is inconclusive. */
  readonly sometimes?: Properties<Workers>
  /** Checks the operations of `system.record()` when the scenario returns. */
  readonly linearizable?: SequentialSpec
  /** If it is set, even to `{}`, simulations use the model checker, which chooses the faults and the order of all messages. */
  readonly faults?: FaultBudget
  /** Promises that the actors remember nothing but what they store or expose. Exhaustive search then merges equal states. */
  readonly completeState?: boolean
  /**
   * Handlers through which the scenario only inspects or sets up actors. The model checker's counterexamples and traces leave them out, with
   * the scenario's timers. Add 'system.delay' if the scenario calls that only to set the network's latency.
   */
  readonly hiddenMethods?: readonly string[]
  /**
   * Stored or exposed values that only the properties need, by key. The model checker's counterexamples and traces leave them out. A function
   * may describe a change in their place, with words that follow the actor's name, such as 'becomes the leader'.
   */
  // biome-ignore lint/suspicious/noExplicitAny: as in AnyState.
  readonly hiddenValues?: Readonly<Record<string, true | ((before: any, after: any, actor: string) => string | undefined)>>
}

export interface SystemDefinition<Value = unknown> extends SystemOptions<unknown, Value> {
  /** Marks the result of defineSystem(). */
  readonly type: 'actor-system'
  /** Evaluates the system's module again, with new variables. The loader sets it, so that the model checker can find shared state. */
  readonly reload?: () => Promise<SystemDefinition | undefined>
}
