/** What a user can do to the playground's cluster, as data. A seed and a list of timed actions determine a run. */
import { CodedError } from '../../base/errors.js'
import * as schema from '../../base/schema.js'
import { limits } from './limits.js'

export interface ObjectRef {
  readonly apiVersion: string
  readonly kind: string
  /** Absent for a cluster-scoped object. */
  readonly namespace?: string
  readonly name: string
}

export type Action =
  | { readonly type: 'apply'; readonly yaml: string }
  | { readonly type: 'delete'; readonly object: ObjectRef }
  | { readonly type: 'scale'; readonly object: ObjectRef; readonly replicas: number }
  /** The supervisor restarts a killed actor. A stopped one stays down until it is started. */
  | { readonly type: 'kill' | 'stop' | 'start'; readonly actor: string }

/** `at` is in whole virtual milliseconds since the cluster became ready. It increases from one action to the next. */
export type TimedAction = Action & { readonly at: number }

const { integer, object, oneOf, required, string, where } = schema

const nameCharactersMax = 253
const name = where(string, `a name of 1 to ${nameCharactersMax} characters`, (text) => text !== '' && text.length <= nameCharactersMax)
const objectRef = required(object({ apiVersion: required(name), kind: required(name), namespace: name, name: required(name) }))
const common = { at: required(integer(1, limits.virtualMs)), type: required(oneOf('apply', 'delete', 'scale', 'kill', 'stop', 'start')) }
const yaml = where(string, `text of at most ${limits.yamlCharacters} characters`, (text) => text.length <= limits.yamlCharacters)

const schemas = new Map<unknown, schema.Schema<unknown>>([
  ['apply', object({ ...common, yaml: required(yaml) })],
  ['delete', object({ ...common, object: objectRef })],
  ['scale', object({ ...common, object: objectRef, replicas: required(integer(0, limits.objects)) })],
])
const onActor = object({ ...common, actor: required(name) })
const timedAction = schema.select('an object', (value) => schemas.get((value as Partial<Action> | null)?.type) ?? onActor)

/** Throws 'InvalidOption', with a message that starts with `subject`. */
export function checkAction(value: unknown, subject: string): TimedAction {
  const toError = ({ path, message }: schema.Problem) =>
    new CodedError('InvalidOption', `${subject}${path.length > 0 ? `: ${schema.formatPath(path)}` : ''} ${message}`)
  return schema.parse(timedAction, value, toError) as TimedAction
}

export const nameOf = ({ kind, name }: Pick<ObjectRef, 'kind' | 'name'>): string => `${kind.toLowerCase()}/${name}`

/** Identifies an object across the versions of its API group. */
export const keyOf = ({ apiVersion, kind, namespace = '', name }: ObjectRef): string =>
  [apiVersion.slice(0, apiVersion.indexOf('/') + 1), kind, namespace, name].join(' ')

export function describeAction(action: Action): string {
  if (action.type === 'apply') return 'kubectl apply'
  if (action.type === 'delete') return `kubectl delete ${nameOf(action.object)}`
  if (action.type === 'scale') return `kubectl scale ${nameOf(action.object)} --replicas=${action.replicas}`
  return `${action.type} ${action.actor}`
}
