/** Validates APIServices: the group and version, the priorities and the backing Service. */

import type { APIService } from '../../types/apiregistration-v1.js'
import { each, oneOf, validateString } from '../checks.js'
import { type FieldError, field, invalid, required } from '../field-path.js'
import { quoted } from '../go-text.js'
import { isDns1035Label, isDns1123Subdomain, isPortNumber, nameRules } from '../names.js'

/** The name must be `<version>.<group>`. */
export function apiServiceName(name: string, prefix: boolean, { spec }: APIService): string[] {
  const wanted = `${spec?.version ?? ''}.${spec?.group ?? ''}`
  const messages = nameRules['path-segment'](name, prefix)
  return messages.length > 0 || name === wanted ? messages : [`must be \`spec.version+"."+spec.group\`: ${quoted(wanted)}`]
}

export function validateApiService(object: APIService): FieldError[] {
  const path = field('spec')
  const {
    group = '',
    version = '',
    groupPriorityMinimum: priority = 0,
    versionPriority = 0,
    service,
    caBundle = '',
    insecureSkipTLSVerify: insecure = false,
  } = object.spec ?? { groupPriorityMinimum: 0, versionPriority: 0 }
  const errors: FieldError[] = []
  const skip = path.child('insecureSkipTLSVerify')
  if (!group && version !== 'v1') errors.push(required(path.child('group'), 'only v1 may have an empty group and it better be legacy kube'))
  if (group) errors.push(...validateString(group, path.child('group'), isDns1123Subdomain))
  errors.push(...validateString(version, path.child('version'), isDns1035Label))
  if (priority <= 0 || priority > 20000)
    errors.push(invalid(path.child('groupPriorityMinimum'), priority, 'must be positive and less than 20000'))
  if (versionPriority <= 0 || versionPriority > 1000)
    errors.push(invalid(path.child('versionPriority'), versionPriority, 'must be positive and less than 1000'))
  if (!service) {
    if (caBundle)
      errors.push(
        invalid(
          path.child('caBundle'),
          `${Math.floor((caBundle.replace(/=+$/, '').length * 3) / 4)} bytes`,
          'local APIServices may not have a caBundle',
        ),
      )
    if (insecure) errors.push(invalid(skip, true, 'local APIServices may not have insecureSkipTLSVerify'))
    return errors
  }
  const at = path.child('service')
  for (const name of ['namespace', 'name'] as const) if (!service[name]) errors.push(required(at.child(name)))
  const messages = isPortNumber(service.port ?? 0)
  if (messages.length > 0) errors.push(invalid(at.child('port'), service.port ?? 0, `port is not valid: ${messages.join(', ')}`))
  return insecure && caBundle ? [...errors, invalid(skip, true, 'may not be true if caBundle is present')] : errors
}

export const validateApiServiceStatusUpdate = (object: APIService): FieldError[] =>
  each(object.status?.conditions, field('status', 'conditions'), ({ status }, at) =>
    oneOf(status, at.child('status'), ['True', 'False', 'Unknown']),
  )
