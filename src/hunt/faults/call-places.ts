/** Places in the operator's calls to its outside service: which ones all fault-free runs reach, and when a run has reached one. */
import type { Call, Recording } from '../recording.js'
import type { RequestPosition } from '../types.js'
import type { Learned } from './fault.js'
import { describeTime } from './places.js'

/** The separators are parts too. */
const partsOf = (label: string): string[] => label.split(/([ /?:&])/)

/** `request` may have `*` for one part of a path. */
export function selectsCall({ change, request }: Pick<RequestPosition, 'change' | 'request'>, call: Call): boolean {
  const [wanted, parts] = [partsOf(request), partsOf(call.label)]
  return change === call.change && wanted.length === parts.length && wanted.every((part, i) => part === '*' || part === parts[i])
}

const countedCalls = (place: Pick<RequestPosition, 'change' | 'request'>, { calls }: Pick<Recording, 'calls'>): Call[] =>
  calls.filter((call) => !call.isRepeat && selectsCall(place, call))

/** Undefined if the run has not got there. */
export const callAt = (place: RequestPosition, run: Pick<Recording, 'calls'>): Call | undefined =>
  countedCalls(place, run)[place.occurrence - 1]

const creatingWords = ['POST', 'Create', 'Run', 'Allocate', 'mutation create']

/** Whether the call's name suggests that it creates a resource, which can then leak or be created twice. */
export const mayCreate = ({ label, isWrite }: Call): boolean => isWrite && creatingWords.some((word) => label.startsWith(word))

export interface PlacedCall {
  readonly place: RequestPosition
  /** One for each run. */
  readonly calls: readonly [Call, ...Call[]]
  /** Such as 'the service call "CreateQueue" (change 1)'. */
  readonly text: string
}

/** Leaves out repeated calls, and those that only some runs made. A part of a path becomes `*` if it is generated or secret. */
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
