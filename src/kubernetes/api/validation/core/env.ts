/** Validates a container's env and envFrom. */
import { type Gates, isGateOn } from '../../gates/history.js'
import type { EnvFromSource, EnvVar, FileKeySelector } from '../../types/core-v1.js'
import { dnsLabel, dnsSubdomain, each, requiredString, validateString } from '../checks.js'
import { type FieldError, type FieldPath, invalid, required } from '../field-path.js'
import { isConfigMapKey, isRelaxedEnvVarName, nameRules } from '../names.js'
import { validateNoBacksteps } from '../paths.js'
import { envFields, validateFieldSelector, validateResourceSelector } from './downward-api.js'

export const validateEnvVars = (vars: readonly EnvVar[] | undefined, path: FieldPath, gates: Gates): FieldError[] =>
  each(vars, path, (variable, at) => [
    ...requiredString(variable.name, at.child('name'), isRelaxedEnvVarName),
    ...validateValueFrom(variable, at.child('valueFrom'), gates),
  ])

function validateValueFrom({ value, valueFrom: from }: EnvVar, path: FieldPath, gates: Gates): FieldError[] {
  if (!from) return []
  const { fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef, fileKeyRef } = from
  const errors: FieldError[] = []
  if (fieldRef) errors.push(...validateFieldSelector(fieldRef, path.child('fieldRef'), envFields))
  if (resourceFieldRef) errors.push(...validateResourceSelector(resourceFieldRef, path.child('resourceFieldRef'), 'env'))
  if (configMapKeyRef) errors.push(...validateKeySelector(configMapKeyRef, path.child('configMapKeyRef')))
  if (secretKeyRef) errors.push(...validateKeySelector(secretKeyRef, path.child('secretKeyRef')))
  if (fileKeyRef) errors.push(...validateFileKeySelector(fileKeyRef, path.child('fileKeyRef')))
  const given = [fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef, fileKeyRef].filter(Boolean).length
  if (given === 0) {
    const last = isGateOn('EnvFiles', gates) ? ', `secretKeyRef` or `fileKeyRef`' : ' or `secretKeyRef`'
    errors.push(invalid(path, '', `must specify one of: \`fieldRef\`, \`resourceFieldRef\`, \`configMapKeyRef\`${last}`))
  } else if (value) errors.push(invalid(path, '', 'may not be specified when `value` is not empty'))
  else if (given > 1) errors.push(invalid(path, '', 'may not have more than one field specified at a time'))
  return errors
}

const validateKeySelector = (
  { name = '', key }: { readonly name?: string | undefined; readonly key: string },
  path: FieldPath,
): FieldError[] => [...dnsSubdomain(name, path.child('name')), ...requiredString(key, path.child('key'), isConfigMapKey)]

const validateFileKeySelector = ({ key, volumeName, path: file }: FileKeySelector, path: FieldPath): FieldError[] => [
  ...requiredString(key, path.child('key'), isRelaxedEnvVarName),
  ...(volumeName ? dnsLabel(volumeName, path.child('volumeName')) : [required(path.child('volumeName'))]),
  ...(file ? validateNoBacksteps(file, path.child('path')) : [required(path.child('path'))]),
]

export function validateEnvFrom(sources: readonly EnvFromSource[] | undefined, path: FieldPath): FieldError[] {
  return each(sources, path, ({ prefix, configMapRef, secretRef }, at) => {
    const errors = prefix ? validateString(prefix, at.child('prefix'), isRelaxedEnvVarName) : []
    if (configMapRef) errors.push(...requiredString(configMapRef.name, at.child('configMapRef', 'name'), isNamePrefix))
    if (secretRef) errors.push(...requiredString(secretRef.name, at.child('secretRef', 'name'), isNamePrefix))
    // Upstream's error path is the list, not the item.
    if (!configMapRef && !secretRef) errors.push(invalid(path, '', 'must specify one of: `configMapRef` or `secretRef`'))
    else if (configMapRef && secretRef) errors.push(invalid(path, '', 'may not have more than one field specified at a time'))
    return errors
  })
}

const isNamePrefix = (name: string): string[] => nameRules['dns-subdomain'](name, true)
