/**
 * Validation as an older release does it. The validators follow the newest release, and this module restores the older wording of their
 * errors. What a release accepts differs through feature gates and CEL libraries.
 */
import { defaultKubernetesVersion, type KubernetesVersion, minorOf } from '../../base/kubernetes-version.js'
import { withNewExpressionsOf } from '../cel/releases.js'
import { dnsLabel, dnsSubdomain } from './checks.js'
import { type FieldError, FieldPath, forbiddenField, invalid, notSupported } from './field-path.js'

interface Rewording {
  /** The last minor release with the older wording. */
  readonly until: number
  /** Absent: every kind. */
  readonly kinds?: readonly string[]
  /** Matches `FIELD: DETAIL` of the newest release's error. */
  readonly pattern: RegExp
  readonly older: (error: FieldError, path: FieldPath) => FieldError[]
}

const replacing =
  (text: RegExp, older: string): Rewording['older'] =>
  (error) => [{ ...error, detail: error.detail.replace(text, older) }]

const rewordings: readonly Rewording[] = [
  // Label keys and values.
  {
    until: 34,
    pattern: /: Invalid value: ".*": (name part |prefix part )?must be no more than (63|253) bytes$/s,
    older: replacing(/bytes$/, 'characters'),
  },
  { until: 34, pattern: /": a valid label key must /, older: replacing(/(?<=": )a valid label key(?= must )/, 'a qualified name') },
  {
    until: 34,
    kinds: ['CSINode', 'VolumeAttachment'],
    pattern: /^spec\.(drivers\[\d+\]\.name|attacher): Required value$/,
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
  return withNewExpressionsOf(release, validate).flatMap((error) => {
    const rewording = own.find(({ pattern }) => pattern.test(`${error.field}: ${error.detail}`))
    return rewording ? rewording.older(error, new FieldPath(error.field)) : [error]
  })
}

/** Returns a strategy's warning as the release words it. */
export function warningAs(release: KubernetesVersion, text: string): string {
  if (minorOf(release) > 35) return text
  return text.replace(
    /(: non-standard (?:IP address|CIDR value) "[^"]*") is invalid:/,
    '$1 will be considered invalid in a future Kubernetes release:',
  )
}
