/** The errors that end a hunt because the operator or the workload does not work even without faults. */

import { CodedError } from '../../base/errors.js'
import { applicationAdvice, inClusterAdvice } from './connection-errors.js'
import { refusedPods, refusedRequests } from './refused-pods.js'
import type { Testbed } from './testbed.js'

/** With a fault, these errors are symptoms. Without one, they end the hunt. */
export const symptomCodes = ['WorkloadFailed', 'OperatorFailed', 'NotSettled', 'PlanFailed']

/** An operator that retries a forbidden list never settles, and the permission is then the cause to report. */
export function referenceRunError(testbed: Testbed, code: string, message: string): CodedError {
  const { forbidden, hasWatched } = testbed.operator
  if (code !== 'NotSettled' || forbidden.size === 0 || hasWatched) return operatorError(testbed, code, message)
  return operatorError(
    testbed,
    'NoWrites',
    'The operator did not start watching, and some of its requests are forbidden. Check its permissions.',
  )
}

/** Adds the evidence that usually explains the problem. */
export function operatorError(testbed: Testbed, code: string, message: string): CodedError {
  const { output, forbidden } = testbed.operator
  const inCluster = inClusterAdvice(testbed, code === 'OperatorFailed')
  const lines = [
    message,
    ...(inCluster ? [inCluster] : []),
    ...refusedPods(testbed),
    ...applicationAdvice.flatMap((adviceFor) => adviceFor(testbed) ?? []),
    ...(forbidden.size > 0 ? [`Forbidden requests: ${[...forbidden].join(', ')}`] : []),
    ...(output.length > 0 ? ["The operator's last output:", ...output.slice(-20).map((line) => `  ${line}`)] : []),
  ]
  return new CodedError(code, testbed.observer.secrets.mask(lines.join('\n')))
}

/** Adds evidence and `details.diagnostics` to a failure of the operator or the workload, because the cluster is about to be deleted. */
export async function throwWithDiagnostics(
  parts: Pick<Testbed, 'system' | 'observer'> & Partial<Pick<Testbed, 'operator'>>,
  error: unknown,
): Promise<never> {
  const { system, observer, operator } = parts
  if (!(error instanceof CodedError) || !symptomCodes.includes(error.code) || system.signal.aborted) throw error
  const message = [error.message, ...(operator ? await refusedRequests({ ...parts, operator }) : [])].join('\n')
  throw new CodedError(error.code, message, { details: { ...Object(error.details), diagnostics: await observer.recorder.collect() } })
}
