/** Validates a Pod's regular, init (including sidecar) and ephemeral containers. */
import type {
  Container,
  ContainerPort,
  ContainerResizePolicy,
  ContainerRestartRule,
  EphemeralContainer,
  PodSpec,
} from '../../types/core-v1.js'
import { each, oneOf, portNumber, requiredOneOf, requiredString, validateString } from '../checks.js'
import {
  duplicate,
  errorsOf,
  type FieldError,
  type FieldPath,
  forbiddenField,
  invalid,
  notFoundValue,
  required,
  tooLong,
} from '../field-path.js'
import { isDns1123Label, isPortName } from '../names.js'
import { validateEnvFrom, validateEnvVars } from './env.js'
import { validateLifecycle, validateProbes } from './handlers.js'
import type { PodValidationOptions } from './pod-rules.js'
import { validateContainerResources } from './resources.js'
import { validateSecurityContext } from './security-context.js'
import { validateVolumeDevices, validateVolumeMounts } from './volume-mounts.js'
import { type KnownVolumes, pullPolicies } from './volumes.js'

/** The parts of the Pod that container validation needs. */
export interface PodContext {
  readonly spec: PodSpec
  readonly volumes: KnownVolumes
  readonly claims: ReadonlySet<string>
  readonly rules: PodValidationOptions
}

export const protocols = ['SCTP', 'TCP', 'UDP']

export function validateMainContainers(path: FieldPath, context: PodContext): FieldError[] {
  const { containers, terminationGracePeriodSeconds: grace, os } = context.spec
  if (!containers?.length) return [required(path)]
  const names = new Set<string>()
  const errors = each(containers, path, (container, at) => {
    const found = validateContainerCommon(container, at, context)
    if (names.has(container.name ?? '')) found.push(duplicate(at.child('name'), container.name ?? ''))
    names.add(container.name ?? '')
    return [
      ...found,
      ...validateLifecycle(container.lifecycle, at.child('lifecycle'), grace, os),
      ...validateProbes(container, at, grace),
      ...validateRestartPolicy(container, at, context.rules),
    ]
  })
  return [...errors, ...validateHostPorts(containers, path)]
}

export function validateInitContainers(path: FieldPath, context: PodContext): FieldError[] {
  const { containers, initContainers: list, terminationGracePeriodSeconds: grace, os } = context.spec
  const names = new Set((containers ?? []).map(({ name }) => name ?? ''))
  return each(list, path, (container, at) => {
    const errors = validateContainerCommon(container, at, context)
    const sidecar = container.restartPolicy === 'Always'
    errors.push(...validateInitRestartPolicy(container, at, context.rules))
    if (names.has(container.name ?? '')) errors.push(duplicate(at.child('name'), container.name ?? ''))
    else if (container.name) names.add(container.name)
    // Upstream's error path always has index 0 here.
    errors.push(...validateHostPorts([container], path))
    if (sidecar)
      return [
        ...errors,
        ...validateLifecycle(container.lifecycle, at.child('lifecycle'), grace, os),
        ...validateProbes(container, at, grace),
      ]
    const disallowed = (['lifecycle', 'livenessProbe', 'readinessProbe', 'startupProbe'] as const).filter((name) => container[name])
    return [
      ...errors,
      ...disallowed.map((name) => forbiddenField(at.child(name), 'may not be set for init containers without restartPolicy=Always')),
    ]
  })
}

/** The container fields that ephemeral containers may not set, in the order of the Go struct. */
const notEphemeral = [
  'ports',
  'resources',
  'resizePolicy',
  'restartPolicy',
  'restartPolicyRules',
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
  'lifecycle',
] as const

export function validateEphemeralContainers(path: FieldPath, context: PodContext): FieldError[] {
  const { containers, initContainers: inits, ephemeralContainers: list } = context.spec
  const others = new Set([...(containers ?? []), ...(inits ?? [])].map(({ name }) => name ?? ''))
  const names = new Set(others)
  return each(list, path, (container, at) => {
    const { name = '', targetContainerName: target } = container
    const errors = [...validateContainerCommon(container, at, context), ...validateImageTrimmed(container, at)]
    if (names.has(name)) errors.push(duplicate(at.child('name'), name))
    names.add(name)
    if (target && !others.has(target)) errors.push(notFoundValue(at.child('targetContainerName'), target))
    for (const field of notEphemeral)
      if (field === 'resources' ? Object.keys(container[field] ?? {}).length > 0 : container[field] !== undefined)
        errors.push(forbiddenField(at.child(field), 'cannot be set for an Ephemeral Container'))
    const mounts = each(container.volumeMounts, at.child('volumeMounts'), (mount, itemPath) =>
      (['subPath', 'subPathExpr'] as const)
        .filter((part) => mount[part])
        .map((part) => forbiddenField(itemPath.child(part), 'cannot be set for an Ephemeral Container')),
    )
    return [...errors, ...mounts]
  })
}

function validateContainerCommon(
  container: Container | EphemeralContainer,
  path: FieldPath,
  { spec, volumes, claims, rules }: PodContext,
): FieldError[] {
  const resizable = spec.restartPolicy
  return [
    ...requiredString(container.name, path.child('name'), isDns1123Label),
    ...requiredString(container.image, path.child('image')),
    ...requiredOneOf(container.terminationMessagePolicy, path.child('terminationMessagePolicy'), ['File', 'FallbackToLogsOnError']),
    ...validatePorts(container.ports, path.child('ports')),
    ...validateEnvVars(container.env, path.child('env'), rules.gates),
    ...validateEnvFrom(container.envFrom, path.child('envFrom')),
    ...validateVolumeMounts(container, path.child('volumeMounts'), volumes),
    ...validateVolumeDevices(container, path.child('volumeDevices'), volumes),
    ...requiredOneOf(container.imagePullPolicy, path.child('imagePullPolicy'), pullPolicies),
    ...validateContainerResources(container.resources ?? {}, path.child('resources'), {
      claims,
      allowIndivisibleHugePages: rules.allowIndivisibleHugePages,
    }),
    ...validateResizePolicy(container.resizePolicy, path.child('resizePolicy'), resizable),
    ...validateSecurityContext(container.securityContext, path.child('securityContext'), spec.hostUsers !== false),
  ]
}

/** The image must have no surrounding whitespace. This applies to Pods but not to templates. */
export const validateImageTrimmed = ({ image = '' }: { readonly image?: string | undefined }, path: FieldPath): FieldError[] =>
  image.trim() === image ? [] : [invalid(path.child('image'), image, 'must not have leading or trailing whitespace')]

function validatePorts(list: readonly ContainerPort[] | undefined, path: FieldPath): FieldError[] {
  const names = new Set<string>()
  return each(list, path, ({ name, containerPort, hostPort, protocol }, at) => {
    const errors = name ? validateString(name, at.child('name'), isPortName) : []
    if (name && errors.length === 0) {
      if (names.has(name)) errors.push(duplicate(at.child('name'), name))
      names.add(name)
    }
    return [
      ...errors,
      ...(containerPort ? portNumber(containerPort, at.child('containerPort')) : [required(at.child('containerPort'))]),
      ...(hostPort ? portNumber(hostPort, at.child('hostPort')) : []),
      ...requiredOneOf(protocol, at.child('protocol'), protocols),
    ]
  })
}

/** Each combination of protocol, hostIP and hostPort may be used once. */
function validateHostPorts(containers: readonly Container[], path: FieldPath): FieldError[] {
  const taken = new Set<string>()
  return each(containers, path, (container, at) =>
    each(container.ports, at.child('ports'), ({ protocol, hostIP = '', hostPort }, itemPath) => {
      if (!hostPort) return []
      const name = `${protocol}/${hostIP}/${hostPort}`
      if (taken.has(name)) return [duplicate(itemPath.child('hostPort'), name)]
      taken.add(name)
      return []
    }),
  )
}

function validateResizePolicy(
  list: readonly ContainerResizePolicy[] | undefined,
  path: FieldPath,
  podPolicy: string | undefined,
): FieldError[] {
  const seen = new Set<string>()
  return errorsOf(list ?? [], ({ resourceName: name = '', restartPolicy: policy = '' }, i) => {
    const errors = seen.has(name) ? [duplicate(path.index(i), name)] : []
    seen.add(name)
    errors.push(...requiredOneOf(name, path, ['cpu', 'memory']), ...requiredOneOf(policy, path, ['NotRequired', 'RestartContainer']))
    if (podPolicy === 'Never' && policy !== 'NotRequired')
      errors.push(invalid(path, policy, "must be 'NotRequired' when pod `restartPolicy` is 'Never'"))
    return errors
  })
}

const rulesMax = 20
const exitCodesMax = 255

function validateInitRestartPolicy(container: Container, path: FieldPath, options: PodValidationOptions): FieldError[] {
  if (container.restartPolicy === 'Always' && container.restartPolicyRules?.length && !options.allowRestartAllContainers)
    return [
      forbiddenField(path.child('restartPolicyRules'), 'restartPolicyRules are not allowed for init containers with restart policy Always'),
    ]
  // Without a restartPolicy, an init container's restart rules are not validated further.
  return validateRestartPolicy(container, path, options).slice(0, container.restartPolicy === undefined ? 1 : undefined)
}

/** Validates a container's restartPolicy and restartPolicyRules (KEP-5307). */
function validateRestartPolicy(
  { restartPolicy: policy, restartPolicyRules: rules = [] }: Container,
  path: FieldPath,
  options: PodValidationOptions,
): FieldError[] {
  const at = path.child('restartPolicy')
  const errors: FieldError[] = []
  if (policy === undefined && rules.length === 0) return []
  if (policy === undefined) errors.push(required(at, 'must specify restartPolicy when restart rules are used'))
  else errors.push(...oneOf(policy, at, ['Always', 'Never', 'OnFailure']))
  if (rules.length > rulesMax) errors.push(tooLong(path.child('restartPolicyRules'), rulesMax))
  const actions = options.allowRestartAllContainers ? ['Restart', 'RestartAllContainers'] : ['Restart']
  return [...errors, ...each(rules, path.child('restartPolicyRules'), (rule, rulePath) => validateRestartRule(rule, rulePath, actions))]
}

function validateRestartRule({ action, exitCodes }: ContainerRestartRule, path: FieldPath, actions: readonly string[]): FieldError[] {
  const errors = oneOf(action, path.child('action'), actions)
  if (!exitCodes) return [...errors, required(path.child('exitCodes'), 'must be specified')]
  const at = path.child('exitCodes')
  errors.push(...oneOf(exitCodes.operator, at.child('operator'), ['In', 'NotIn']))
  return (exitCodes.values?.length ?? 0) > exitCodesMax ? [...errors, tooLong(at.child('values'), exitCodesMax)] : errors
}
