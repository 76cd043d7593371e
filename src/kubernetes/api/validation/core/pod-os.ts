/** Rejects the fields that do not apply to a Pod's spec.os. */
import type { PodSpec } from '../../types/core-v1.js'
import { oneOf } from '../checks.js'
import { type FieldError, type FieldPath, forbiddenField, invalid, required } from '../field-path.js'
import { containersOf } from './pod-rules.js'

/** Pod fields that are forbidden on Windows, in upstream's order. Go's internal type has the host* fields in the security context. */
const notWindowsPod = [
  'securityContext.appArmorProfile',
  'securityContext.seLinuxOptions',
  'hostUsers',
  'hostPID',
  'hostIPC',
  'securityContext.seccompProfile',
  'securityContext.fsGroup',
  'securityContext.fsGroupChangePolicy',
  'securityContext.sysctls',
  'shareProcessNamespace',
  'securityContext.runAsUser',
  'securityContext.runAsGroup',
  'securityContext.supplementalGroups',
  'securityContext.supplementalGroupsPolicy',
  'securityContext.seLinuxChangePolicy',
]
/** These fields are not pointers in Go, so false or empty counts as unset. */
const plainValues = new Set(['hostPID', 'hostIPC', 'securityContext.sysctls'])
const notWindowsContainer = [
  'appArmorProfile',
  'seLinuxOptions',
  'seccompProfile',
  'capabilities',
  'readOnlyRootFilesystem',
  'privileged',
  'allowPrivilegeEscalation',
  'procMount',
  'runAsUser',
  'runAsGroup',
] as const

export function validatePodOs(spec: PodSpec, path: FieldPath): FieldError[] {
  if (!spec.os) return []
  const { name } = spec.os
  if (!name) return [required(path.child('os', 'name'))]
  const errors = oneOf(name, path.child('os'), ['linux', 'windows'])
  if (errors.length > 0) return errors
  return name === 'linux' ? validateLinux(spec, path) : validateWindows(spec, path)
}

function validateLinux(spec: PodSpec, path: FieldPath): FieldError[] {
  const forbid = (at: FieldPath): FieldError =>
    forbiddenField(at.child('securityContext', 'windowsOptions'), 'windows options cannot be set for a linux pod')
  return [
    ...(spec.securityContext?.windowsOptions ? [forbid(path)] : []),
    ...containersOf(spec)
      .filter(({ container }) => container.securityContext?.windowsOptions)
      .map(({ list, i }) => forbid(path.child(list).index(i))),
  ]
}

function validateWindows(spec: PodSpec, path: FieldPath): FieldError[] {
  const forbid = (at: FieldPath): FieldError => forbiddenField(at, 'cannot be set for a windows pod')
  const errors = notWindowsPod.filter((name) => isSet(spec, name)).map((name) => forbid(path.child(name)))
  for (const { container, list, i } of containersOf(spec))
    for (const name of notWindowsContainer)
      if (container.securityContext?.[name] !== undefined) errors.push(forbid(path.child(list).index(i).child('securityContext', name)))
  return errors
}

function isSet(spec: PodSpec, name: string): boolean {
  const value = name.split('.').reduce<unknown>((at, part) => (at as Record<string, unknown> | undefined)?.[part], spec)
  if (!plainValues.has(name)) return value !== undefined
  return Array.isArray(value) ? value.length > 0 : Boolean(value)
}

/** Either all containers or none are HostProcess containers, and they require hostNetwork. */
export function validateWindowsHostProcess(spec: PodSpec, path: FieldPath): FieldError[] {
  const podHostProcess = spec.securityContext?.windowsOptions?.hostProcess
  const containers = containersOf(spec)
  const errors: FieldError[] = []
  let count = 0
  for (const { container, list, i } of containers) {
    const own = container.securityContext?.windowsOptions?.hostProcess
    if (podHostProcess !== undefined && own !== undefined && podHostProcess !== own) {
      const at = path.child(list).index(i).child('securityContext', 'windowsOptions', 'hostProcess')
      errors.push(invalid(at, own, `pod hostProcess value must be identical if both are specified, was ${podHostProcess}`))
    }
    if (own ?? podHostProcess) count++
  }
  if (count === 0) return errors
  if (count !== containers.length)
    errors.push(invalid(path, '', 'If pod contains any hostProcess containers then all containers must be HostProcess containers'))
  if (!spec.hostNetwork)
    errors.push(invalid(path.child('hostNetwork'), false, 'hostNetwork must be true if pod contains any hostProcess containers'))
  return errors
}
