/** Evaluates the matchConditions of policies and webhooks. */
import { type AdmissionInput, type Compiled, Evaluator, OutOfBudget } from '../../../api/cel/admission.js'
import { CelError } from '../../../api/cel/values.js'
import { type ConditionResult, verdictOfConditions } from '../webhook/match-conditions.js'

/** The total CEL cost budget for the conditions of one webhook or policy. */
const conditionBudget = 2_500_000

export function conditionResults(conditions: readonly Compiled[], subject: AdmissionInput): readonly ConditionResult[] {
  const evaluator = new Evaluator(subject, conditionBudget)
  try {
    return conditions.map((one) => {
      const value = evaluator.evaluate(one)
      return value instanceof CelError ? { error: value.message } : value === true
    })
  } catch (error) {
    // An exhausted budget invalidates the results of all conditions.
    if (error instanceof OutOfBudget) return [{ error: error.message }]
    throw error
  }
}

/** Whether the policy applies. `ignores` is true for failurePolicy Ignore. */
export const conditionsHold = (
  conditions: readonly Compiled[],
  subject: AdmissionInput,
  ignores: boolean,
): ReturnType<typeof verdictOfConditions> =>
  conditions.length === 0 || verdictOfConditions(conditionResults(conditions, { ...subject, namespace: undefined }), ignores)
