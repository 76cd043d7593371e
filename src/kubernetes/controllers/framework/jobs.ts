/** Job helpers that several controllers share. */
import type { Job, JobCondition } from '../../api/types/batch-v1.js'

/** Returns the Job's Complete or Failed condition, or undefined if it has not finished. */
export function finishedCondition({ status }: Job): JobCondition | undefined {
  return status?.conditions?.find(({ type, status: is }) => (type === 'Complete' || type === 'Failed') && is === 'True')
}
