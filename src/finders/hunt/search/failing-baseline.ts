/** Hunt takes the runs without faults as correct. This finds what fails in all of them, which would make every comparison worthless. */
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import { isCustom } from '../../../faults/verdicts/custom-resources.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { complaints, readiness } from '../explore/health.js'
import { describeRefusal, refusedApiWrites, refusedCalls } from '../refused-writes.js'
import type { Testbed } from '../testbed.js'
import type { Failure } from '../types.js'
import type { Reference } from './baseline.js'

type Context = Pick<Testbed, 'settings' | 'observer'>
/** `key` is equal in the runs that fail in the same way. */
type Sighting = Failure & { readonly key: string }

const failuresMax = 3

/** Returns the first few failures that all runs share, with Secrets masked. `--ignore` with a check's name turns it off. */
export function failuresInEveryRun(runs: readonly Reference[], context: Context): Failure[] {
  const [first = [], ...others] = runs.map((run) => failuresOf(run, context))
  const shared = first.filter(({ key }) => others.every((failures) => failures.some((one) => one.key === key)))
  const distinct = [...new Map(shared.map(({ key, ...failure }) => [key, failure])).values()]
  return distinct.filter(({ check }) => !context.settings.ignore.includes(check)).slice(0, failuresMax)
}

function failuresOf(run: Reference, { observer: { secrets } }: Context): Sighting[] {
  const refusals = [...refusedCalls(run.calls), ...refusedApiWrites(run.requests)]
  return [
    ...refusals.map((one) => ({ key: one.operation, check: 'NoRefusedWrites', message: describeRefusal(one, secrets) })),
    ...failedStatusOf(run).map((text) => ({ key: 'NoFailedStatus', check: 'NoFailedStatus', message: secrets.mask(text) })),
    ...run.failures.map(({ check, message }) => ({ key: check, check, message: `${check} is violated by ${secrets.mask(message)}` })),
  ]
}

/**
 * Describes a custom resource's error, if no custom resource ever had a status without one. An operator with pods is left alone, because
 * it may rightly complain that simulated pods do not answer.
 */
function failedStatusOf({ states }: Reference): string[] {
  const objects = states.flatMap((state) => state.objects) as Unstructured[]
  const hasPods = objects.some(({ kind, metadata }) => kind === 'Pod' && metadata.ownerReferences)
  const errors = objects.filter((object) => isCustom(object) && object.status).map(errorOf)
  return hasPods || errors.includes(undefined) ? [] : errors.flatMap((error) => error ?? []).slice(0, 1)
}

function errorOf(resource: Unstructured): string | undefined {
  const alone = { objects: [resource] }
  const [complaint] = complaints(resource, alone)
  const isReady = readiness(resource, alone).some((sign) => sign !== 'status')
  return complaint && !isReady ? `the status of ${describeObject(resource)} always reports an error (${complaint})` : undefined
}
