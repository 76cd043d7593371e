/**
 * Validation as an older release does it. The validators follow the default release, and this module restores the older wording of their
 * errors. What a release accepts differs through feature gates and CEL libraries.
 */

import { defaultKubernetesVersion, type KubernetesVersion, minorOf } from '../../../base/kubernetes-version.js'
import { withNewExpressionsOf } from '../cel/releases.js'
import { dnsLabel, dnsSubdomain } from './checks.js'
import { type FieldError, FieldPath, field, forbiddenField, invalid, notSupported, required } from './field-path.js'

interface Rewording {
  /** The last minor release with the older wording. */
  readonly until: number
  /** Absent: every kind. */
  readonly kinds?: readonly string[]
  /** Matches `FIELD: DETAIL` of the default release's error. */
  readonly pattern: RegExp
  readonly older: (error: FieldError, path: FieldPath) => FieldError[]
}

const replacing =
  (text: RegExp, older: string): Rewording['older'] =>
  (error) => [{ ...error, detail: error.detail.replace(text, older) }]

const podKinds = ['Pod', 'PodTemplate', 'ReplicationController', 'ReplicaSet', 'Deployment', 'DaemonSet', 'StatefulSet', 'Job', 'CronJob']
const deviceKinds = ['DeviceClass', 'DeviceTaintRule', 'ResourceClaim', 'ResourceClaimTemplate', 'ResourceSlice']

const onChild =
  (name: string): Rewording['older'] =>
  (error, path) => [{ ...error, field: path.child(name).text }]

const deviceRewordings: readonly Rewording[] = [
  { until: 34, pattern: /(devices\.requests|firstAvailable|^spec\.devices|sharedCounters)\[\d+\]: Duplicate/, older: onChild('name') },
  { until: 34, pattern: /^status\.reservedFor\[\d+\]: Duplicate/, older: onChild('uid') },
  { until: 34, pattern: /^status\.devices\[\d+\]: \w+ value: \{/, older: replacing(/(?<=":)"(?:[^"\\]|\\.)*"/g, '{}') },
  { until: 34, pattern: /^status\.devices\[\d+\]: Duplicate/, older: onChild('deviceID') },
  { until: 34, pattern: /: "": a valid C identifier/, older: (_, path) => [required(path, 'name required')] },
  { until: 34, pattern: /: "": a fully qualified name/, older: () => [] },
  { until: 34, pattern: /: a fully qualified name/, older: replacing(/a fully qualified name [a-z ]+$/, 'must include a domain') },
  {
    until: 34,
    pattern: /: "": (the (domain|name) must not be empty|exactly one value must be specified)$/,
    older: ({ detail }, path) => [required(path, detail.replace('Invalid value: "": ', ''))],
  },
  { until: 34, pattern: /"NoSchedule", "None"$/, older: replacing(/, "None"$/, '') },
  { until: 35, pattern: /"IntValues":null/, older: replacing(/,"(Int|Bool|String|Version)Values":null/g, '') },
]

/** An error passes through each that matches, in this order. */
const rewordings: readonly Rewording[] = [
  ...deviceRewordings.map((rewording) => ({ ...rewording, kinds: deviceKinds })),
  // Label keys and values.
  {
    until: 34,
    pattern: /: Invalid value: ".*": (name part |prefix part )?must be no more than (63|253) bytes$/s,
    older: replacing(/bytes$/, 'characters'),
  },
  { until: 34, pattern: /": a valid label key must /, older: replacing(/(?<=": )a valid label key(?= must )/, 'a qualified name') },
  {
    until: 34,
    kinds: ['CSINode', 'PersistentVolume', 'VolumeAttachment', ...podKinds, ...deviceKinds],
    pattern: /(\.drivers\[\d+\]\.name|(?<!flexVolume)\.driver): Required value$/,
    older: (error, path) => [error, ...dnsSubdomain('', path)],
  },
  {
    until: 34,
    kinds: ['RuntimeClass'],
    pattern: /^scheduling\.tolerations\[\d+\]\./,
    older: (error) => [{ ...error, field: error.field.replace('tolerations', 'tolerations.tolerations') }],
  },
  { until: 35, kinds: ['RuntimeClass'], pattern: /^handler: Required value$/, older: (_, path) => dnsLabel('', path) },
  {
    until: 35,
    kinds: ['HorizontalPodAutoscaler'],
    pattern: /^spec\.maxReplicas: Required value/,
    older: (_, path) => [invalid(path, 0, 'must be greater than 0')],
  },
  {
    until: 35,
    kinds: ['HorizontalPodAutoscaler'],
    pattern: /^spec\.maxReplicas: .* or equal to 1$/,
    older: replacing(/or equal to 1$/, '0'),
  },
  {
    until: 35,
    kinds: ['PriorityLevelConfiguration'],
    pattern: /^spec\.(limited\.limitResponse\.)?type: Required value$/,
    older: (_, path) => [notSupported(path, '', path.text === 'spec.type' ? ['Exempt', 'Limited'] : ['Queue', 'Reject'])],
  },
  { until: 34, pattern: /"Exists", "Lt", "Gt"$/, older: replacing(/, "Lt", "Gt"$/, '') },
  {
    until: 35,
    kinds: ['Pod'],
    pattern: /for init or sidecar containers are mutable$/,
    older: () => [forbiddenField(field('spec'), 'only cpu and memory resources for sidecar containers are mutable')],
  },
  // The last field of a PodSpec that an error prints.
  { until: 34, pattern: /,"SchedulingGroup":null\}/, older: replacing(/,"SchedulingGroup":null(?=\})/g, '') },
  { until: 35, pattern: /,"SchedulingGroup":null\}/, older: replacing(/"SchedulingGroup"(?=:null\})/g, '"WorkloadRef"') },
  { until: 35, pattern: /when pod `restartPolicy` is 'Never'$/, older: replacing(/when pod(?= `restartPolicy` is 'Never'$)/, 'when') },
  {
    until: 35,
    kinds: ['StorageClass'],
    pattern: /^(parameters|provisioner|reclaimPolicy): .*: field is immutable$/s,
    older: (_, path) => [forbiddenField(path, `updates to ${path} are forbidden.`)],
  },
]

/** Runs a write's validation as the release does, and returns the errors. */
export function validateAs(release: KubernetesVersion, kind: string, validate: () => readonly FieldError[]): readonly FieldError[] {
  if (release === defaultKubernetesVersion) return validate()
  const own = rewordings.filter(({ until, kinds }) => minorOf(release) <= until && (!kinds || kinds.includes(kind)))
  return own.reduce(
    (errors, { pattern, older }) =>
      errors.flatMap((error) => (pattern.test(`${error.field}: ${error.detail}`) ? older(error, new FieldPath(error.field)) : [error])),
    withNewExpressionsOf(release, validate),
  )
}

/** Returns a strategy's warning as the release words it. */
export function warningAs(release: KubernetesVersion, text: string): string {
  if (minorOf(release) > 35) return text
  return text.replace(
    /(: non-standard (?:IP address|CIDR value) "[^"]*") is invalid:/,
    '$1 will be considered invalid in a future Kubernetes release:',
  )
}
