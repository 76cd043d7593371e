/** One object in detail: its YAML, its events and why it exists or was deleted. Building it cannot affect the run. */

import { messageOf } from '../../base/errors.js'
import { toYaml } from '../../kubernetes/api/codec/yaml-text.js'
import { explainFrom } from '../../kubernetes/why/explain.js'
import type { Explanation } from '../../kubernetes/why/explanation.js'
import { type BlockerLine, type ExplanationLine, explanationLines } from '../../kubernetes/why/format.js'
import type { ObjectRef } from './actions.js'
import type { Session } from './session.js'
import { type Status, statusOf } from './status.js'
import { objectNameOf } from './waits.js'

export interface Question {
  readonly object: ObjectRef
  /** Asks about the last change of this field, such as spec.replicas. */
  readonly field?: string | undefined
}

export interface Details {
  readonly ref: ObjectRef
  readonly field: string | undefined
  /** What the object waits for now. A line of depth 0 is a heading or a remark. */
  readonly waits?: readonly BlockerLine[]
  /** Absent if the object has not been created yet. */
  readonly found?: {
    readonly status: Status
    readonly isDeleted: boolean
    /** Without managedFields, as kubectl prints it. */
    readonly yaml: string
    readonly events: readonly { readonly isWarning: boolean; readonly reason: string; readonly message: string }[]
    readonly why: { readonly question: Explanation['question']; readonly lines: readonly ExplanationLine[] } | { readonly error: string }
  }
}

export function detailsOf({ run }: Session, { object: ref, field }: Question): Details {
  const tracked = run.objects.get(ref)
  if (!tracked) return { ref, field }
  const { object, isDeleted } = tracked
  const { managedFields: _, ...metadata } = object.metadata
  const name = objectNameOf(ref)
  const why = () => {
    try {
      const explanation = explainFrom(run.sim.causes, { object: name, field, stored: isDeleted ? 'absent' : object })
      return { question: explanation.question, lines: explanationLines(explanation, { all: true }) }
    } catch (error) {
      return { error: messageOf(error) }
    }
  }
  const events = run.objects
    .eventsOf(object)
    .map(({ type, reason = '', message = '' }) => ({ isWarning: type === 'Warning', reason, message }))
  const status: Status = isDeleted ? { text: 'Deleted', tone: 'bad' } : statusOf(object)
  return { ref, field, found: { status, isDeleted, yaml: toYaml({ ...object, metadata }), events, why: why() } }
}
