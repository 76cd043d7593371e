/** Meaningful values for the Kubernetes types that CRDs embed. A schema alone would give values that no pod can run with. */

import { isRecord } from '../../../base/records.js'
import { Quantity } from '../../../kubernetes/api/meta/quantity.js'
import { ancestorsOf, type Field, isNamed } from './field.js'

/** The sim runtime fails to pull an image with this in its name or tag, and no registry has one. */
const missingImage = 'troupe-missing-image'
const key = 'example.com/explored'
/** Makes two variants of a value, from ('one', 1) and ('two', 2). */
const two = <T>(make: (word: string, n: number) => T): T[] => [make('one', 1), make('two', 2)]
const onLinux = { matchExpressions: [{ key: 'kubernetes.io/os', operator: 'In', values: ['linux'] }] }
const podTerms = two((word, weight) => ({
  preferredDuringSchedulingIgnoredDuringExecution: [
    { weight, podAffinityTerm: { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { [key]: word } } } },
  ],
}))

/** How to recognize a Kubernetes type in a CRD, and the values to try for it. */
interface Shape {
  /** Matches the words of the field's name. */
  readonly name: RegExp
  /** A property that the field's schema must declare, if it declares any. */
  readonly has?: string
  /** For a list, items to add. For a map, entries to add. */
  readonly values: readonly object[]
}

const objectShapes: readonly Shape[] = [
  { name: /\bnode selector$/, values: [{ 'kubernetes.io/os': 'linux' }] },
  { name: /\b(labels|annotations)$/, values: two((word) => ({ [key]: word })) },
  {
    name: /\bnode affinity$/,
    has: 'preferredDuringSchedulingIgnoredDuringExecution',
    values: two((_, weight) => ({ preferredDuringSchedulingIgnoredDuringExecution: [{ weight, preference: onLinux }] })),
  },
  { name: /\bpod (anti )?affinity$/, has: 'preferredDuringSchedulingIgnoredDuringExecution', values: podTerms },
  { name: /\baffinity$/, has: 'podAntiAffinity', values: podTerms.map((podAntiAffinity) => ({ podAntiAffinity })) },
  { name: /\bsecurity context$/, has: 'runAsUser', values: two((_, n) => ({ runAsUser: 1230 + n })) },
  { name: /\bselector$/, has: 'matchLabels', values: two((word) => ({ matchLabels: { [key]: word } })) },
  { name: /\bdns config$/, has: 'searches', values: two((word) => ({ searches: [`${word}.example.com`] })) },
  { name: /\bempty dir$/, has: 'sizeLimit', values: two((_, n) => ({ sizeLimit: `${n}Gi` })) },
  { name: /\blifecycle$/, has: 'preStop', values: two((word) => ({ preStop: { exec: { command: ['echo', word] } } })) },
]

const itemShapes: readonly Shape[] = [
  { name: /\btolerations$/, has: 'effect', values: two((value) => ({ key, operator: 'Equal', value, effect: 'NoSchedule' })) },
  { name: /\benv(s| vars?|ironment)?$/, has: 'value', values: two((value, n) => ({ name: `EXPLORED_${n}`, value })) },
  { name: /\benv from$/, has: 'configMapRef', values: two((word) => ({ configMapRef: { name: `explored-${word}`, optional: true } })) },
  { name: /\bvolumes$/, has: 'emptyDir', values: two((word) => ({ name: `explored-${word}`, emptyDir: {} })) },
  { name: /\bpull secrets$/, has: 'name', values: two((word) => ({ name: `explored-${word}` })) },
  { name: /\bhost aliases$/, has: 'hostnames', values: two((word, n) => ({ ip: `192.0.2.${n}`, hostnames: [`${word}.example.com`] })) },
  { name: /\b(containers|sidecars)$/, has: 'image', values: two((word) => ({ name: `explored-${word}`, image: 'busybox:1.36' })) },
  { name: /\bports$/, has: 'containerPort', values: two((word, n) => ({ name: `explored-${word}`, containerPort: 18_080 + n })) },
  { name: /\bports$/, has: 'targetPort', values: two((word, n) => ({ name: `explored-${word}`, port: 18_080 + n })) },
  {
    name: /\bspread constraints$/,
    has: 'maxSkew',
    values: two((_, maxSkew) => ({ maxSkew, topologyKey: 'kubernetes.io/hostname', whenUnsatisfiable: 'ScheduleAnyway' })),
  },
]

/** Entries to add to an object, or whole items of a list. Undefined if the field has no known shape. */
export function shapeValues(field: Field): readonly object[] | undefined {
  const { type = 'object', properties, additionalProperties } = field.schema
  const isMap = isRecord(additionalProperties)
  if (type !== 'object') return undefined
  const isItem = typeof field.path.at(-1) === 'number'
  if (!isItem && !properties) {
    const isResourceList = isNamed(field, /^(requests|limits)$/) || (isMap && isNamed(field, /^resources$/))
    if (isResourceList) return amounts(field)
    if (!field.value && isNamed(field, /\bresources$/)) return two((_, n) => ({ requests: { cpu: `${n}5m` } }))
  }
  const fits = ({ name, has }: Shape): boolean => {
    if (!isNamed(field, name)) return false
    // A shape without `has` is a plain map, such as labels.
    if (has === undefined) return !properties
    return properties ? has in properties : !isMap
  }
  return (isItem ? itemShapes : objectShapes).find(fits)?.values
}

const isVolume = (field: Field): boolean => ancestorsOf(field).some((one) => isNamed(one, /\b(storage|persistence|volume|claim|pvc)\b/))

/** Returns new values for requests or limits. Requests shrink and limits grow, so that no request exceeds its limit. Storage only grows. */
function amounts(field: Field): object[] {
  const isLimit = field.name === 'limits'
  const current = Object.entries(isRecord(field.value) ? field.value : {})
  const factorOf = (resource: string, n: number): number => (isLimit || resource === 'storage' ? n + 1 : 1 / (n + 1))
  if (current.length > 0)
    return two((_, n) => Object.fromEntries(current.map(([name, amount]) => [name, scaled(amount, factorOf(name, n))])))
  if (isVolume(field)) return two((_, n) => ({ storage: `${n + 20}Gi` }))
  return two((_, n) => (isLimit ? { cpu: `${n}100m`, memory: `${n}100Mi` } : { cpu: `${n}5m`, memory: `${n}5Mi` }))
}

/** A quantity times a factor, in whole millis or mebibytes. */
function scaled(amount: unknown, factor: number): unknown {
  const number = Quantity.tryParse(String(amount))?.toNumber()
  if (number === undefined) return amount
  return number < 2 ** 20 ? `${Math.ceil(number * factor * 1000)}m` : `${Math.ceil((number * factor) / 2 ** 20)}Mi`
}

/** Valid values for a string, by the words of its name. A slash separates its parent's name, as in 'service/type'. */
const stringShapes: readonly (readonly [RegExp, readonly string[]])[] = [
  [/\bpull policy$/, ['Always', 'IfNotPresent']],
  [/\bservice[ /]type$/, ['NodePort', 'ClusterIP']],
  [/\bdns policy$/, ['Default', 'ClusterFirst']],
  [/\btraffic policy$/, ['Local', 'Cluster']],
  [/\bmanagement policy$/, ['Parallel', 'OrderedReady']],
  [/\baccess modes?$/, ['ReadWriteOnce', 'ReadWriteMany']],
  [/\bvolume mode$/, ['Filesystem', 'Block']],
  [/\bsession affinity$/, ['ClientIP', 'None']],
  [/\brestart policy$/, ['OnFailure', 'Always']],
  [/\bprotocol$/, ['TCP', 'UDP']],
  [/\bpriority class( name)?$/, ['system-cluster-critical', 'system-node-critical']],
  [/\bscheduler name$/, ['default-scheduler', 'explored']],
  [/\b(log|logging)[ /]level$/, ['debug', 'error']],
  [/\bimage$|\bimage[ /](name|repository)$/, two((word) => `registry.example.com/explored:${word}`)],
  [/\b(version|tag)$/, ['1.2.3', '1.2.4']],
  [/\bcpu( requests?| limits?)?$/, ['150m', '250m']],
  [/\b(memory|storage|size|capacity)( requests?| limits?)?$/, ['2Gi', '3Gi']],
  [/\b(schedule|cron)$/, ['7 3 1 1 *', '9 4 2 2 *']],
  [/\b(timeout|interval|period|duration|ttl|delay|retention|before|after)$/, ['90m', '3h']],
  [/\btime ?zone$/, ['Europe/Paris', 'Asia/Tokyo']],
  [/\b(url|uri|endpoint)s?$/, two((word) => `https://${word}.invalid`)],
  [/\b(host|hostname|domain|dns name|domain name|fqdn)s?$/, two((word) => `${word}.invalid`)],
  [/\b(cidr|range|subnet)s?$/, ['192.0.2.0/25', '192.0.2.128/25']],
  [/\bip( address)?(s|es)?$/, two((_, n) => `192.0.2.${n}`)],
  [/\b(path|dir|directory)s?$/, two((word) => `/explored/${word}`)],
  [/\bemails?( address(es)?)?$/, two((word) => `${word}@example.com`)],
  [/\bport$/, ['18081', '18082']],
]

export function shapeStrings(field: Field, wordsOfPath: string): readonly string[] {
  if (isNamed(field, /\brepository$/) && isNamed(field.parent, /\bimage$/)) return two((word) => `registry.example.com/explored-${word}`)
  return stringShapes.find(([name]) => name.test(wordsOfPath) || isNamed(field, name))?.[1] ?? []
}

export const isImage = (field: Field): boolean =>
  field.schema.type === 'string' &&
  (isNamed(field, /\bimage( name| tag)?$/) || (isNamed(field, /^(name|repository|tag)$/) && isNamed(field.parent, /\bimage$/)))

/** A value that the API accepts, and with which pods cannot start. */
export function badValue(field: Field): unknown {
  const { schema, value } = field
  if (isImage(field) || (schema.type === 'string' && isNamed(field, /^(version|tag)$/)))
    return isNamed(field, /\b(version|tag)$/) ? missingImage : `registry.invalid/${missingImage}`
  if (schema.type === 'string' && isNamed(field, /\bcpu( requests?)?$/)) return '9000'
  if (schema.type === 'string' && isNamed(field, /\bmemory( requests?)?$/)) return '9000Gi'
  if (schema.type !== 'object') return undefined
  if (isNamed(field, /\bnode selector$/) && !schema.properties) return { [key]: 'no-such-node' }
  const hasRequests = 'requests' in (schema.properties ?? (isRecord(value) ? value : { requests: true }))
  if (isNamed(field, /\bresources$/) && !isRecord(schema.additionalProperties) && hasRequests && !isVolume(field))
    return { requests: { cpu: '9000' }, limits: { cpu: '9000' } }
  return undefined
}
