/** The --leader-elect flags of kube-controller-manager and kube-scheduler, and the scheduler's `leaderElection` field. */

import { convert, type Schema, string, trueOrFalse } from '../../base/schema.js'
import { defaultElection, type ElectionSettings } from '../../kubernetes/client/leadership.js'
import { struct } from '../../kubernetes/flags/document.js'
import type { Component, leaderElectionFlags, ValuesOf } from '../../kubernetes/flags/flag.js'
import { refuse } from '../../kubernetes/flags/parse.js'
import { duration, supported } from './scheduler-fields.js'

type ElectionValues = ValuesOf<Component<ReturnType<typeof leaderElectionFlags>>>

/** client-go's JitterFactor. */
const jitterFactor = 1.2
const label = '[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?'
const leaseKey = new RegExp(`^${label}/${label}(\\.${label})*$`)

const withoutUndefined = (fields: object): ElectionSettings =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))

export const leaderElection: Schema<ElectionSettings> = convert(
  struct({
    leaderElect: trueOrFalse,
    leaseDuration: duration(0),
    renewDeadline: duration(0),
    retryPeriod: duration(0),
    resourceLock: supported('leases', ''),
    resourceName: string,
    resourceNamespace: string,
  }),
  // As upstream, a zero value selects the default.
  (fields) =>
    withoutUndefined({
      enabled: fields.leaderElect,
      leaseDurationMs: fields.leaseDuration || undefined,
      renewDeadlineMs: fields.renewDeadline || undefined,
      retryPeriodMs: fields.retryPeriod || undefined,
      name: fields.resourceName || undefined,
      namespace: fields.resourceNamespace || undefined,
    }),
)

/** Flags override the file. Any setting turns the election on, unless it is turned off by name. Throws 'InvalidOption'. */
export function electionSettings(component: string, values: ElectionValues, file: ElectionSettings = {}): ElectionSettings {
  const given = {
    ...file,
    ...withoutUndefined({
      enabled: values['leader-elect'],
      leaseDurationMs: values['leader-elect-lease-duration'],
      renewDeadlineMs: values['leader-elect-renew-deadline'],
      retryPeriodMs: values['leader-elect-retry-period'],
      name: values['leader-elect-resource-name'],
      namespace: values['leader-elect-resource-namespace'],
    }),
  }
  if (given.enabled === false || Object.keys(given).length === 0) return given
  const { namespace, name, leaseDurationMs, renewDeadlineMs, retryPeriodMs } = { ...defaultElection(component), ...given }
  const fail = (flag: string, rule: string): never => refuse(`leader-elect-${flag}`, `${component}'s --leader-elect-${flag} ${rule}`)
  if (retryPeriodMs < 1) fail('retry-period', 'must be at least 1ms')
  if (leaseDurationMs <= renewDeadlineMs) fail('lease-duration', `must be greater than the renew deadline of ${renewDeadlineMs}ms`)
  if (renewDeadlineMs <= jitterFactor * retryPeriodMs)
    fail('renew-deadline', `must be greater than ${jitterFactor} times the retry period of ${retryPeriodMs}ms`)
  if (!leaseKey.test(`${namespace}/${name}`)) fail('resource-name', `and namespace must be valid names, not "${namespace}/${name}"`)
  return { ...given, enabled: true }
}
