/**
 * A sequential model of the Kubernetes API, for a few objects of one kind. Each object has one field of interest, its value. Two writes may
 * have the same value, because a write is identified by the resourceVersion that it creates.
 *
 * The server chooses uids and resourceVersions, so the model takes them from the responses, and checks only that each write has a higher
 * version than all before it. After a write without a response, it takes them from the next read. A precondition must therefore come from a
 * response in the same history.
 */
import type { Model, Step } from '../model.js'
import { type ApiInput, type ApiOutput, describeInput, describeOutput, type ObjectView, type Refusal } from './api-operations.js'

/** The constraints on the objects of one history, in addition to the rules that hold for all kinds. */
export interface ApiRules {
  /** Controllers write to the objects too, so their resourceVersions are not checked. */
  readonly hasOtherWriters?: boolean
  /** No two objects have the same value, as with the node ports of Services. */
  readonly hasUniqueValues?: boolean
  /** A controller may fill in an empty value at any time, with a value that no other object has, as when it binds a claim to a volume. */
  readonly isValueAssigned?: boolean
  /** The quota on the number of objects. */
  readonly countMax?: number
  /** The number of pods that a disruption budget keeps. */
  readonly availableMin?: number
}

/** An object in the model's state. */
interface Stored extends ObjectView {
  /** The highest resourceVersion before the object's last write. The object's own version must be higher. */
  readonly versionBefore: number
  /** The field managers that own the value through server-side apply. */
  readonly managers: readonly string[]
}

interface State {
  /** Sorted by name. */
  readonly objects: readonly Stored[]
  /** The highest resourceVersion so far. */
  readonly version: number
}

type Write = Exclude<ApiInput, { readonly type: 'get' | 'list' }>
/** What a write does to its object. */
type Effect = Partial<Stored> | 'remove' | 'nothing' | { readonly refusal: Refusal }

export function apiModel(rules: ApiRules = {}): Model<State, ApiInput, ApiOutput> {
  return {
    name: 'the Kubernetes API',
    initial: { objects: [], version: 0 },
    apply(state, input, seen) {
      const shown = objectsIn(seen)
      if (input.type === 'list') return read(rules, state, shown)
      return input.type === 'get' ? read(rules, state, shown, input.name) : write(rules, state, input, seen)
    },
    accepts: (expected, seen) => matches(rules, expected, seen),
    changesNothing: (input, output) => input.type === 'get' || input.type === 'list' || output.type === 'refused',
    key: (state) => JSON.stringify(state),
    describeState: ({ objects }) => `the state is ${describeOutput({ type: 'objects', objects })}`,
    describe: describeInput,
    describeOutput,
  }
}

const objectsIn = (seen: ApiOutput | undefined): readonly ObjectView[] => (seen?.type === 'objects' ? seen.objects : [])

function matches({ hasOtherWriters }: ApiRules, expected: ApiOutput, seen: ApiOutput): boolean {
  // A patch that removes an object also returns it, in a state that was never stored.
  if (expected.type === 'done') return seen.type !== 'refused'
  if (expected.type === 'refused') return seen.type === 'refused' && seen.reason === expected.reason
  const fields = (one: ObjectView): unknown[] => [
    one.name,
    one.uid,
    hasOtherWriters ? 'any version' : one.version,
    one.value,
    one.finalizers,
    one.isDeleting,
  ]
  return seen.type === 'objects' && JSON.stringify(seen.objects.map(fields)) === JSON.stringify(expected.objects.map(fields))
}

const find = ({ objects }: State, name: string): Stored | undefined => objects.find((one) => one.name === name)
const isTaken = ({ objects }: State, value: string): boolean => objects.some((one) => one.value === value)

/** Returns the state with the named object set to `object`, or removed if that is undefined. */
function replace({ objects, version }: State, name: string, object: Stored | undefined): State {
  const next = [...objects.filter((one) => one.name !== name), ...(object ? [object] : [])]
  return { objects: next.sort((a, b) => (a.name < b.name ? -1 : 1)), version: Math.max(version, object?.version ?? 0) }
}

/** Applies a get of the named object, or a list if `name` is undefined. `shown` has the objects in the real response. */
function read(rules: ApiRules, before: State, shown: readonly ObjectView[], name?: string): Step<State, ApiOutput> {
  const state = shown.reduce((known, view) => learn(rules, known, view), before)
  if (name === undefined) return { state, output: { type: 'objects', objects: state.objects } }
  const object = find(state, name)
  return { state, output: object ? { type: 'objects', objects: [object] } : { type: 'refused', reason: 'NotFound' } }
}

/** Copies into the state what the cluster was free to choose (uid, version or assigned value), if the response shows a legal choice. */
function learn(rules: ApiRules, state: State, view: ObjectView): State {
  const object = find(state, view.name)
  if (!object) return state
  const uid = object.uid ?? view.uid
  const isNewVersion = !rules.hasOtherWriters && (view.version ?? 0) > object.versionBefore
  const version = object.version ?? (isNewVersion ? view.version : undefined)
  const mayAssignValue = rules.isValueAssigned && object.value === '' && !isTaken(state, view.value)
  const value = mayAssignValue ? view.value : object.value
  if (uid === object.uid && version === object.version && value === object.value) return state
  return replace(state, view.name, { ...object, uid, version, value })
}

/** Applies a write. `seen` is the real response, if there was one. */
function write(rules: ApiRules, before: State, input: Write, seen: ApiOutput | undefined): Step<State, ApiOutput> {
  const { name } = input
  // A create may have both a name and a value that are taken, and then either refusal is right.
  const isValueRefused = input.type === 'create' && seen?.type === 'refused' && seen.reason === 'Invalid'
  if (isValueRefused && rules.hasUniqueValues && isTaken(before, input.value)) return { state: before, output: seen }
  const old = find(before, name)
  const effect = old ? effectOnExisting(rules, before, old, input) : effectOnAbsent(rules, before, input)
  if (effect === 'remove') return { state: replace(before, name, undefined), output: { type: 'done' } }
  if (effect !== 'nothing' && 'refusal' in effect) return { state: before, output: { type: 'refused', reason: effect.refusal } }
  const base = old ?? { name, uid: undefined, value: '', finalizers: [], isDeleting: false, managers: [] }
  const state =
    effect === 'nothing' ? before : replace(before, name, { ...base, ...effect, version: undefined, versionBefore: before.version })
  const returnsObject = input.type !== 'delete' && input.type !== 'bind' && input.type !== 'evict'
  return returnsObject ? read(rules, state, objectsIn(seen), name) : { state, output: { type: 'done' } }
}

function effectOnAbsent({ countMax, hasUniqueValues }: ApiRules, state: State, input: Write): Effect {
  if (input.type === 'apply') return { value: input.value, managers: [input.manager] }
  if (input.type !== 'create') return { refusal: 'NotFound' }
  if (state.objects.length === countMax) return { refusal: 'Forbidden' }
  if (hasUniqueValues && isTaken(state, input.value)) return { refusal: 'Invalid' }
  return { value: input.value, finalizers: input.finalizers ?? [] }
}

function effectOnExisting({ availableMin = 0 }: ApiRules, state: State, old: Stored, input: Write): Effect {
  if (input.ifVersion !== undefined && input.ifVersion !== old.version) return { refusal: 'Conflict' }
  if (input.ifUid !== undefined && input.ifUid !== old.uid) return { refusal: 'Conflict' }
  switch (input.type) {
    case 'create':
      return { refusal: 'AlreadyExists' }
    case 'update':
      return input.value === old.value ? 'nothing' : { value: input.value }
    case 'append':
      return { value: old.value + input.value }
    case 'apply':
      return effectOfApply(old, input)
    case 'finalize':
      return effectOfFinalizers(old, input.finalizers)
    case 'bind':
      return old.value === '' && !old.isDeleting ? { value: input.value } : { refusal: 'Conflict' }
    case 'delete':
      return effectOfDelete(old)
    case 'evict': {
      const available = state.objects.filter(({ isDeleting }) => !isDeleting).length
      return old.isDeleting || available > availableMin ? effectOfDelete(old) : { refusal: 'TooManyRequests' }
    }
  }
}

/** Managers that apply the same value share its ownership. Changing a value that another manager owns requires `force`. */
function effectOfApply(old: Stored, { value, manager, force }: Write & { readonly type: 'apply' }): Effect {
  if (value === old.value) return old.managers.includes(manager) ? 'nothing' : { managers: [...old.managers, manager].sort() }
  return force || old.managers.every((owner) => owner === manager) ? { value, managers: [manager] } : { refusal: 'Conflict' }
}

function effectOfFinalizers(old: Stored, finalizers: readonly string[]): Effect {
  if (old.isDeleting && finalizers.length === 0) return 'remove'
  if (old.isDeleting && finalizers.some((one) => !old.finalizers.includes(one))) return { refusal: 'Invalid' }
  return finalizers.join() === old.finalizers.join() ? 'nothing' : { finalizers }
}

function effectOfDelete({ finalizers, isDeleting }: Stored): Effect {
  if (finalizers.length === 0) return 'remove'
  return isDeleting ? 'nothing' : { isDeleting: true }
}
