import type { Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import { deletionProblem } from './deletions.js'
import { refusalsOf } from './refusals.js'
import { fieldsOf } from './request.js'
import {
  changeIn,
  conditionsOf,
  detailsProblem,
  differenceOf,
  type Exchange,
  isSelected,
  type State,
  type Transition,
  targetIn,
} from './transition.js'
import { mark } from './webhooks.js'
import { responseProblem, writeProblem } from './writes.js'

const reasons: Readonly<Record<number, string>> = { 404: 'NotFound', 409: 'Conflict', 422: 'Invalid', 429: 'TooManyRequests' }

/** Checks the verbs whose only warnings are those about a repeated key and about the pods of a Job. */
function warningProblem({ request, hasWarning }: Transition): string | undefined {
  const { verb, subject, policy, repeatsKey, fieldValidation } = request
  if (verb.startsWith('delete')) return differenceOf('a warning', hasWarning, subject === 'Job' && policy === undefined)
  return repeatsKey === undefined ? undefined : differenceOf('a warning', hasWarning, repeatsKey && fieldValidation !== 'Ignore')
}

/** Clients tell refusals apart by their reason. */
function statusProblem(transition: Transition): string | undefined {
  const { request, code, body, old } = transition
  const { verb, flaw, isAstray, term } = request
  if (flaw || isAstray || term || verb === 'deletecollection') return undefined
  const exists = code === 409 && verb === 'create' && old
  const reason = exists ? 'AlreadyExists' : reasons[code]
  const wrongReason = reason && differenceOf('the Status', [body['code'], body['reason']], [code, reason])
  return wrongReason ?? (exists || code === 404 ? detailsProblem(transition) : undefined)
}

function problemOf(transition: Transition): string | undefined {
  const { request, code, old, next } = transition
  const { must, may } = refusalsOf(transition)
  if (code >= 300)
    return must.includes(code) || may.includes(code) ? (changeIn(transition) ?? statusProblem(transition)) : 'had no reason for that'
  if (must.length > 0) return `had to refuse it with ${[...new Set(must)].join(' or ')}`
  const warning = warningProblem(transition)
  if (warning) return warning
  switch (request.verb) {
    case 'get':
      return old && responseProblem(transition, old)
    case 'delete':
    case 'deletecollection':
    case 'evict':
      return old && isSelected(transition) ? deletionProblem(transition, old) : changeIn(transition)
    case 'bind': {
      if (request.dryRun || !old) return changeIn(transition)
      const wanted = [request.node, { ...fieldsOf(old), ...request.fields }, old.metadata.annotations?.[mark]]
      return (
        differenceOf('the pod', next && [(next as Pod).spec?.nodeName, fieldsOf(next), next.metadata.annotations?.[mark]], wanted) ??
        differenceOf('the conditions', conditionsOf(next), [...conditionsOf(old), 'PodScheduled=True'].sort())
      )
    }
    default:
      return writeProblem(transition)
  }
}

/**
 * Returns why no two of the states justify the response, as those before and after the request. `states` has every state from the request
 * to its response. If `isAlone`, nobody else has written to the object, so the request must explain all its changes.
 */
export function objectProblem(exchange: Exchange, states: readonly State[], isAlone: boolean): string | undefined {
  const targets = states.map((state) => (exchange.request.isAstray ? undefined : targetIn(state, exchange.setting, exchange.request)))
  const span = isAlone ? ([states[0] ?? [], states.at(-1) ?? []] as const) : undefined
  let first: string | undefined
  for (const [i, before] of states.entries())
    for (let j = states.length - 1; j >= i; j--) {
      const old = targets[i]
      const next = targets[j]
      if (isAlone && (old !== targets[0] || next !== targets.at(-1))) continue
      const between = states.slice(i, j + 1)
      const problem = problemOf({ ...exchange, before, after: states[j] ?? [], between, old, next, versions: targets, span })
      if (!problem) return undefined
      first ??= problem
    }
  return first
}
