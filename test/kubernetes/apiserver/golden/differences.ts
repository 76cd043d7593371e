/**
 * The known differences between the recorded 1.26 responses and 1.36, each with its reason: reworded messages, requests whose validation
 * changed, and changed object fields.
 */

/** Go's embedded structs, each with a pattern for the position in a field path where its name appears. */
const inlined: readonly (readonly [around: RegExp, struct: string])[] = [
  [/(\.volumes)\.(?!name\b)(?=\w)/, 'VolumeSource'],
  [/(Probe)\.(?=(?:exec|grpc|httpGet|tcpSocket)\b)/, 'ProbeHandler'],
  [/(\.rules)\.(?=http\b)/, 'IngressRuleValue'],
  [/(webhooks\.rules)\.(?!operations\b)(?=\w)/, 'Rule'],
  [/(\.(?:configMapRef|secretRef|configMapKeyRef|secretKeyRef|configMap|sources\.secret))\.(?=name\b)/, 'LocalObjectReference'],
  [/(field \w+\.spec)\.(?=hostPath\b)/, 'PersistentVolumeSource'],
]

/** Rewrites a decoding error to 1.36's form, whose field paths include the names of embedded structs. */
export function withInlined(text: string): string {
  return text.replace(/into Go struct field \S+ of type/g, (fragment) =>
    inlined.reduce((path, [around, struct]) => path.replace(around, `$1.${struct}.`), fragment),
  )
}

interface Rewording {
  readonly old: RegExp
  readonly now: string | ((...groups: string[]) => string)
  readonly reason: string
}

const rewordings: readonly Rewording[] = [
  {
    old: /into Go struct field \S+ of type/g,
    now: withInlined,
    reason: 'decoding errors include embedded struct names in 1.36',
  },
  {
    old: /(scheduling\.tolerations)\.tolerations/g,
    now: '$1',
    reason: 'RuntimeClass toleration errors have the correct field path in 1.36',
  },
  {
    old: /(spec\.(?:type|limited\.limitResponse\.type): )Unsupported value: "": supported values: (?:"Exempt", "Limited"|"Queue", "Reject")/g,
    now: '$1Required value',
    reason: 'missing fields are reported as Required in 1.36',
  },
  { old: /(handler: )Invalid value: "": .*$/g, now: '$1Required value', reason: 'missing fields are reported as Required in 1.36' },
  {
    old: /^(Ingress|NetworkPolicy)\.extensions /,
    now: '$1.networking.k8s.io ',
    reason: 'kinds are named with the group that serves them in 1.36',
  },
  {
    old: /(spec\.maxReplicas: )Invalid value: 0: must be greater than 0/g,
    now: '$1Required value: must be set and greater than 0',
    reason: 'the HPA replica bound messages changed in 1.36',
  },
  {
    old: /(spec\.maxReplicas: Invalid value: -\d+: must be greater than )0/g,
    now: '$1or equal to 1',
    reason: 'the HPA replica bound messages changed in 1.36',
  },
  {
    old: /(backend\.service\.name: Invalid value: "[^"]*": )a DNS-1035 label must consist of .*?\?'\)/g,
    now: "$1a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')",
    reason: 'names of Services may begin with a digit (KEP-5311)',
  },
  { old: /runtime\/scheme\.go:100"/g, now: 'api/legacyscheme/scheme.go:30"', reason: "a scheme's name contains its source line number" },
  { old: /intstr\.IntOrString\{Type:0, IntVal:(-?\d+), StrVal:""\}/g, now: '$1', reason: 'values in messages are JSON since 1.31' },
  {
    old: /intstr\.IntOrString\{Type:1, IntVal:0, StrVal:("(?:[^"\\]|\\.)*")\}/g,
    now: '$1',
    reason: 'values in messages are JSON since 1.31',
  },
  { old: /0001-01-01 00:00:00 \+0000 UTC/g, now: 'null', reason: 'values in messages are JSON since 1.31' },
  { old: /\[\]byte\{\}/g, now: '""', reason: 'values in messages are JSON since 1.31' },
  { old: /value: "null"/g, now: 'value: null', reason: 'values in messages are JSON since 1.31' },
  {
    old: /\[(endpoints\[\d+\]\.addresses\[\d+\]: Invalid value: "[^"]*": )must be a valid IPv4 address, \1must be a valid IP address\]/g,
    now: '$1must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)',
    reason: 'errors for invalid IP addresses omit the family since 1.33',
  },
  {
    old: /(labels|selector|matchLabels|nodeSelector|values\[\d+\]|operator): Invalid value: ("x+"): must be no more than 63 characters/g,
    now: '$1: Invalid value: $2: must be no more than 63 bytes',
    reason: 'labels are measured in bytes since 1.34',
  },
  {
    old: /(name|prefix) part must be no more than (63|253) characters/g,
    now: '$1 part must be no more than $2 bytes',
    reason: 'labels are measured in bytes since 1.34',
  },
  {
    old: /must be a valid IP address, \(e\.g\. 10\.9\.8\.7 or 2001:db8::ffff\)|must be valid IP address|must be a valid IP address$/g,
    now: 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)',
    reason: 'all invalid IP addresses share one message since 1.33',
  },
  {
    old: /must be valid CIDR|not a valid CIDR|must be a valid CIDR$/g,
    now: 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)',
    reason: 'all invalid CIDRs share one message since 1.33',
  },
  {
    old: /(spec\.podCIDRs\[0\]: Invalid value: )\[\]string\{("[^"]*")\}/g,
    now: '$1$2',
    reason: 'errors show the invalid CIDR instead of the whole list since 1.33',
  },
  {
    old: /hostAliases\.(ip|hostnames): /g,
    now: (_all, name) => `hostAliases[0].${name === 'ip' ? 'ip' : 'hostnames[0]'}: `,
    reason: 'hostAliases errors include the index since 1.33',
  },
  {
    old: /`configMapKeyRef` or `secretKeyRef`/g,
    now: '`configMapKeyRef`, `secretKeyRef` or `fileKeyRef`',
    reason: 'variables from files (KEP-3721)',
  },
  {
    old: /(searches\[\d+\]: .*?lower case alphanumeric characters, )'-' or '\.'(.*?used for validation is ')[^']*'/g,
    now: "$1'_', '-' or '.'$2_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?(\\._?[a-z0-9]([-_a-z0-9]*[a-z0-9])?)*'",
    reason: 'underscores in search paths (KEP-4427)',
  },
  {
    old: /(`spec\.containers\[\*\]\.image`), (`spec\.initContainers\[\*\]\.image`), (`spec\.activeDeadlineSeconds`), (.*? \(only additions to existing tolerations\)) or /g,
    now: '$1,$2,$3,$4,',
    reason: 'the list of mutable Pod fields is formatted differently since 1.28',
  },
  {
    old: /"ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce"(?!,)/g,
    now: '"ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"',
    reason: 'ReadWriteOncePod (KEP-2485)',
  },
  {
    old: /except resources\.requests for bound/g,
    now: 'except resources.requests and volumeAttributesClassName for bound',
    reason: 'VolumeAttributesClass (KEP-3751)',
  },
  {
    old: /(nodeAffinity: Invalid value: .*?: field is immutable)(?=[\],]|$)/g,
    now: '$1, except for updating from beta label to GA',
    reason: 'renamed labels of volumes since 1.27',
  },
  {
    old: /may only be set when `type` is 'NodePort' or 'LoadBalancer'/g,
    now: 'may only be set for externally-accessible services',
    reason: 'externalTrafficPolicy applies to Services with external IPs',
  },
  {
    old: /LoadBalancerSourceRanges: Invalid value: "\[(.*?)\]": must be a list of IP ranges\. For example, 10\.240\.0\.0\/24,10\.250\.0\.0\/24 /g,
    now: 'LoadBalancerSourceRanges[0]: Invalid value: "$1": must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)',
    reason: 'all invalid CIDRs share one message since 1.33',
  },
  { old: /"Count"(,?) "FailJob"/g, now: '"Count"$1 "FailIndex"$1 "FailJob"', reason: 'FailIndex (KEP-3850)' },
  {
    old: /("x+"): file name too long/g,
    now: (_all, name) => `${name}: unknown time zone ${name.slice(1, -1)}`,
    reason: 'time zone names are validated before lookup since 1.27',
  },
  {
    old: /'updateStrategy', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden/g,
    now: "'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden",
    reason: "a StatefulSet's revisionHistoryLimit is mutable since 1.33",
  },
  {
    old: /\[(spec\.attacher: Required value), spec\.attacher: Invalid value: "": (?:(?!'\), ).)*'\)\]/g,
    now: '$1',
    reason: 'an empty driver name is reported only as Required in 1.36',
  },
  {
    old: /, spec\.(?:attacher|drivers\[\d+\]\.name): Invalid value: "": a lowercase RFC 1123 subdomain .*?\)\*'\)/g,
    now: '',
    reason: 'an empty driver name is reported only as Required in 1.36',
  },
  {
    old: /Too long: must have at most (\d+) bytes/g,
    now: 'Too long: may not be more than $1 bytes',
    reason: 'all length errors share one message since 1.32',
  },
  {
    old: /Required value: (?:(?:kind|name|scope|controller) is required|schemas are required|service name(?:space)? is required)/g,
    now: 'Required value',
    reason: 'the field is named once since 1.36',
  },
  {
    old: /other than 'replicas', 'template'/g,
    now: "other than 'replicas', 'ordinals', 'template'",
    reason: 'ordinals of StatefulSets (KEP-3335)',
  },
]

const rows: readonly { readonly row: RegExp; readonly reason: string }[] = [
  {
    row: /PersistentVolumeClaim\/pvc\/notobject:spec\.resources\.requests$/,
    reason: 'the resources of claims have a type of their own since 1.29',
  },
  {
    row: /^create\/v1\/Pod\/pod\/bad:spec\.containers\.0\.env/,
    reason: 'environment variable names may contain any printable character (KEP-4369)',
  },
  {
    row: /nodeSelectorTerms\.0\.matchExpressions\.0\.values\.0$/,
    reason: 'values of required node affinity must be label values since 1.33',
  },
  { row: /topologySpreadConstraints\.0\.(minDomains|whenUnsatisfiable)$/, reason: 'minDomains of topology spread (KEP-3022)' },
  { row: /topologySpreadConstraints\.0\.labelSelector/, reason: 'topology spread selectors are validated since 1.27' },
  {
    row: /^(create|update)\/apps\/v1\/StatefulSet\/sts\/.*(:spec|spec\.(template|volumeClaimTemplates|serviceName).*)$/,
    reason: 'StatefulSet templates, claims and service names are validated since 1.34',
  },
  { row: /StatefulSet\/sts\/.*persistentVolumeClaimRetentionPolicy/, reason: 'retention of claims (KEP-1847)' },
  { row: /StatefulSet\/sts\/long:metadata\.name$/, reason: 'StatefulSet names must be DNS labels since 1.27' },
  { row: /unhealthyPodEvictionPolicy$/, reason: 'eviction of unhealthy Pods (KEP-3017)' },
  {
    row: /^update\/storage\.k8s\.io\/v1\/CSIDriver\/.*(podInfoOnMount|fsGroupPolicy|:spec)$/,
    reason: 'more CSIDriver fields are mutable since 1.29',
  },
  { row: /^update\/batch\/v1\/Job\/job\/delete:spec\.completions$/, reason: 'completions of indexed Jobs may change (KEP-3715)' },
  {
    row: /HorizontalPodAutoscaler\/hpa1?\/.*:spec(\.scaleTargetRef(\.apiVersion)?)?$/,
    reason: 'HPA targets must name their API group in 1.36',
  },
  {
    row: /^update\/apps\/v1\/DaemonSet\/ds\/.*(:spec|spec\.selector(\.matchLabels\.app)?)$/,
    reason: "a DaemonSet's selector is validated before its template in 1.36",
  },
  { row: /^update\/apps\/v1\/ControllerRevision\/cr\/delete:data$/, reason: 'only a new ControllerRevision must have data since 1.36' },
  {
    row: /^update\/storage\.k8s\.io\/v1\/(StorageClass\/sc\/.*:(provisioner|parameters.*|reclaimPolicy)|CSINode\/n9\/.*:spec\.drivers.*)$/,
    reason: 'classes and nodes use the common immutable-field message in 1.36',
  },
  {
    row: /^update\/batch\/v1\/Job\/job\/.*:spec\.template/,
    reason: "only the pod spec of a suspended Job's template is immutable (KEP-5440)",
  },
  { row: /^misc\/66$/, reason: 'a list with an invalid resourceVersion is a bad request' },
  { row: /StatefulSet\/sts\/.*:spec\.revisionHistoryLimit$/, reason: "a StatefulSet's revisionHistoryLimit is mutable since 1.33" },
]

/** Object fields that differ in 1.36. */
const members: readonly { readonly row: RegExp; readonly path: RegExp; readonly reason: string }[] = [
  { row: / Pod$/, path: /minDomains$/, reason: 'minDomains of topology spread (KEP-3022)' },
  {
    row: / PersistentVolume$/,
    path: /^status\.lastPhaseTransitionTime$/,
    reason: 'PersistentVolumes have lastPhaseTransitionTime (KEP-3762)',
  },
  { row: / StatefulSet$/, path: /persistentVolumeClaimRetentionPolicy$/, reason: 'retention of claims (KEP-1847)' },
  { row: / Job$/, path: /job-name$/, reason: 'generated labels of Jobs have a prefix since 1.27' },
  { row: / Job$/, path: /^metadata\.annotations$/, reason: 'the Job tracking annotation was removed in 1.27' },
  { row: / Job$/, path: /podFailurePolicy\.rules\.\d\.on/, reason: 'empty podFailurePolicy fields are omitted since 1.27' },
  { row: / Job$/, path: /manualSelector$|podReplacementPolicy$/, reason: 'defaults of Jobs since 1.29' },
  { row: / HorizontalPodAutoscaler$/, path: /^spec\.metrics/, reason: '1.26 stored v1, which puts the CPU last; 1.36 stores v2' },
  { row: / PodDisruptionBudget$/, path: /unhealthyPodEvictionPolicy$/, reason: 'eviction of unhealthy Pods (KEP-3017)' },
  { row: / NetworkPolicy$/, path: /^status$/, reason: 'NetworkPolicies have no status since 1.28' },
  { row: / CSIDriver$/, path: /seLinuxMount$/, reason: 'seLinuxMount is defaulted since 1.27' },
  { row: /^table\//, path: /^columns$/, reason: 'Tables have more columns, in another order' },
]

/** Applies the rewordings to a recorded message. `reasons` lists those that matched. */
export function reword(message: string): { readonly text: string; readonly reasons: readonly string[] } {
  let text = message.split('\n')[0] ?? ''
  const reasons: string[] = []
  for (const { old, now, reason } of rewordings) {
    const changed = text.replace(old, now as string)
    if (changed !== text) reasons.push(reason)
    text = changed
  }
  return { text, reasons }
}

/** Returns why the request's validation differs between the versions, or undefined if it should not. */
export const rowReasonOf = (id: string): string | undefined => rows.find(({ row }) => row.test(id))?.reason

/** Returns why a response field differs. `path` is like 'spec.ports.0.nodePort', or 'columns' for a Table. */
export const bodyReasonOf = (id: string, kind: string, path: string): string | undefined =>
  members.find((one) => one.row.test(`${id} ${kind}`) && one.path.test(path))?.reason
