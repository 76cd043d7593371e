/** Adds `troupe why` to findings. */

import { CodedError } from '../base/errors.js'
import { ApiError } from '../kubernetes/api/meta/status.js'
import { why } from '../kubernetes/client/why.js'
import type { Question } from '../kubernetes/why/explain.js'
import type { Explanation } from '../kubernetes/why/explanation.js'
import { formatExplanation } from '../kubernetes/why/format.js'
import { withComponents } from './explain.js'
import { clientOf, type FaultTarget } from './fault-target.js'

export interface Suspect {
  /** As in a Violation: 'Pod default/web-0'. */
  readonly object: string
  /** The questions to try in turn. An empty one asks why the object exists or was deleted. */
  readonly questions: readonly { readonly field?: string; readonly resourceVersion?: string }[]
}

/** Asks for an object's latest write. */
export const latestWrite = { resourceVersion: String(Number.MAX_SAFE_INTEGER) }

const suspectsMax = 4
const timeoutMs = 5000

/**
 * Explains the first few objects. One that cannot be explained, because the API is down or has no history of it, is left out. `chainOf`
 * replaces the API server's chain of causes, for a caller that knows of further writes.
 */
export async function explainSuspects(
  target: Pick<FaultTarget, 'transport' | 'clock' | 'components'>,
  suspects: readonly Suspect[],
  chainOf?: (question: Question) => Promise<Explanation>,
): Promise<Explanation[]> {
  const client = clientOf(target)
  async function explain({ object, questions }: Suspect): Promise<Explanation[]> {
    const [, kind, namespace, name] = objectName.exec(object) ?? []
    for (const question of questions)
      try {
        const options = { ...question, namespace, timeoutMs, awaits: target.components !== undefined }
        const { cut, ...served } = await why(client, `${kind}/${name}`, options)
        const answer = { ...served, ...(chainOf ? await chainOf({ ...question, object: served.object }) : cut && { cut }) }
        return [target.components ? withComponents(answer, target.components.states()) : answer]
      } catch (error) {
        if (!(error instanceof ApiError || error instanceof CodedError)) throw error
      }
    return []
  }
  const distinct = suspects.filter(({ object }, i) => objectName.test(object) && suspects.findIndex((one) => one.object === object) === i)
  return (await Promise.all(distinct.slice(0, suspectsMax).map(explain))).flat()
}

const objectName = /^([A-Z]\w*) (?:([^\s/]+)\/)?([^\s/]+)$/

/** A title for each explanation, with its steps indented below. */
export function causeLines(causes: readonly Explanation[] = []): string[] {
  return causes.flatMap((explanation) => {
    const { object, field, question } = explanation
    const what = { existence: 'exists', deletion: 'was deleted', field: `has this ${field}`, write: 'was written' }[question]
    const title = `Why ${object.kind} ${object.namespace && `${object.namespace}/`}${object.name} ${what}:`.replace(/\p{Cc}/gu, ' ')
    return [
      title,
      ...formatExplanation(explanation)
        .split('\n')
        .map((line) => `  ${line}`),
    ]
  })
}
