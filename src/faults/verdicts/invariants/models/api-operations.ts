/** The requests and responses of the model of the Kubernetes API (api.ts), and their descriptions in a counterexample. */

/** The parts of an object that the model predicts. */
export interface ObjectView {
  readonly name: string
  /** In the model's state, `uid` and `version` are undefined until a response has shown them. */
  readonly uid: string | undefined
  readonly version: number | undefined
  readonly value: string
  readonly finalizers: readonly string[]
  readonly isDeleting: boolean
}

interface Target {
  readonly name: string
  /** Preconditions on the object's resourceVersion and uid. */
  readonly ifVersion?: number | undefined
  readonly ifUid?: string | undefined
}

export type ApiInput =
  /** Reads all objects, in pages of this size. */
  | { readonly type: 'list'; readonly limit: number }
  | (Target & { readonly type: 'get' })
  | (Target & { readonly type: 'create'; readonly value: string; readonly finalizers?: readonly string[] })
  /** A PUT, a JSON patch that adds to a list, and a pod's binding to a node. */
  | (Target & { readonly type: 'update' | 'append' | 'bind'; readonly value: string })
  | (Target & { readonly type: 'apply'; readonly value: string; readonly manager: string; readonly force: boolean })
  /** A merge patch that replaces the finalizers. */
  | (Target & { readonly type: 'finalize'; readonly finalizers: readonly string[] })
  | (Target & { readonly type: 'delete' | 'evict' })

/** The reasons of an error Status that the model can give. */
export type Refusal = 'NotFound' | 'AlreadyExists' | 'Conflict' | 'Invalid' | 'Forbidden' | 'TooManyRequests'

export type ApiOutput =
  | { readonly type: 'objects'; readonly objects: readonly ObjectView[] }
  | { readonly type: 'done' }
  | { readonly type: 'refused'; readonly reason: string }

const words = (...parts: readonly (string | false | undefined)[]): string => parts.filter(Boolean).join(' ')
const shortUid = (uid: string): string => `uid ${uid.slice(0, 8)}`

export function describeInput(input: ApiInput): string {
  if (input.type === 'list') return `list in pages of ${input.limit}`
  return words(
    `${input.type} ${input.name}`,
    'value' in input && `"${input.value}"`,
    'finalizers' in input && `[${input.finalizers}]`,
    input.type === 'apply' && `as ${input.manager}${input.force ? ' with force' : ''}`,
    input.ifVersion !== undefined && `if version ${input.ifVersion}`,
    input.ifUid !== undefined && `if ${shortUid(input.ifUid)}`,
  )
}

export function describeOutput(output: ApiOutput): string {
  if (output.type === 'objects') return output.objects.map(describeView).join(', ') || 'no objects'
  return output.type === 'refused' ? output.reason : 'success'
}

function describeView({ name, uid, version, value, finalizers, isDeleting }: ObjectView): string {
  return words(
    `${name} "${value}"`,
    version === undefined ? 'at a new version' : `at version ${version}`,
    uid && `(${shortUid(uid)})`,
    finalizers.length > 0 && `[${finalizers}]`,
    isDeleting && 'terminating',
  )
}
