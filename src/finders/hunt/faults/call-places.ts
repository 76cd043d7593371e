/**
 * Identifies the operator's calls to its outside service, so that a fault can be aimed at the same call in another run. A place is the Nth
 * call (`occurrence`) with a given label (`request`) during one step of the workload (`change`).
 */
import type { Call, Recording } from '../recording.js'
import type { RequestPosition } from '../types.js'
import type { Learned } from './fault.js'
import { describeTime } from './places.js'

/** Splits a label such as 'DELETE /buckets/b-17' into words and separators. */
const partsOf = (label: string): string[] => label.split(/([ /?:&])/)

/** Whether a call matches a place's change and label. A `*` in `request` matches one word, such as a generated id in a path. */
export function selectsCall({ change, request }: Pick<RequestPosition, 'change' | 'request'>, call: Call): boolean {
  const wanted = partsOf(request)
  const parts = partsOf(call.label)
  return change === call.change && wanted.length === parts.length && wanted.every((part, i) => part === '*' || part === parts[i])
}

const countedCalls = (place: Pick<RequestPosition, 'change' | 'request'>, { calls }: Pick<Recording, 'calls'>): Call[] =>
  calls.filter((call) => !call.isRepeat && selectsCall(place, call))

/** Returns the run's call at this place, or undefined if the run has not reached it. */
export const callAt = (place: RequestPosition, run: Pick<Recording, 'calls'>): Call | undefined =>
  countedCalls(place, run)[place.occurrence - 1]

/** A call's label, with `*` for each word that contains a digit, because such a word may be a generated id. */
export const shapeOfCall = ({ label }: Call): string => label.replace(/[\w-]*\d[\w-]*/g, '*')

const creatingWords = ['POST', 'Create', 'Run', 'Allocate', 'mutation create']

/** Whether the call's name suggests that it creates a resource, which can then leak or be created twice. */
export const mayCreate = ({ label, isWrite }: Call): boolean => isWrite && creatingWords.some((word) => label.startsWith(word))

export interface PlacedCall {
  readonly place: RequestPosition
  /** The call at this place in each fault-free run. */
  readonly calls: readonly [Call, ...Call[]]
  /** Such as 'the service call "CreateQueue" (change 1)'. */
  readonly text: string
}

/**
 * Returns the places that all fault-free runs reached, without repeated calls. A word of a label becomes `*` if it is generated or secret.
 */
export function commonCalls({ runs: [first, ...others], testbed: { hidden, observer } }: Pick<Learned, 'runs' | 'testbed'>): PlacedCall[] {
  const vocabularies = others.map(({ calls }) => new Set(calls.flatMap(({ label }) => partsOf(label))))
  const isSteady = (part: string): boolean => vocabularies.every((known) => known.has(part))
  const generalized = (part: string, i: number): string =>
    i === 0 || (isSteady(part) && observer.secrets.mask(part, true) === part) ? part : '*'
  return first.calls.flatMap((call) => {
    const { change, label, isRepeat } = call
    const request = partsOf(label).map(generalized).join('')
    const name = `service ${request} (${describeTime(change)})`
    if (hidden.hides('repeated-request', name, isRepeat)) return []
    const occurrence = 1 + countedCalls({ change, request }, first).indexOf(call)
    const place = { change, request, occurrence, service: true } as const
    const same = others.flatMap((run) => callAt(place, run) ?? [])
    if (hidden.hides('unsteady-request', name, same.length < others.length)) return []
    const text = `the service call "${request}" (${describeTime(change)}${occurrence > 1 ? `, occurrence ${occurrence}` : ''})`
    return [{ place, calls: [call, ...same] as const, text }]
  })
}
