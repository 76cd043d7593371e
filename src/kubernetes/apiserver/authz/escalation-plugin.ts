/** Runs the RBAC escalation check as a validating admission plugin. */
import type { AdmissionPlugin } from '../admission/plugin.js'
import type { CheckEscalation } from './escalation.js'

/** `check` is a getter because the authorizer is constructed after the admission chain. */
export function escalationPlugin(check: () => CheckEscalation): AdmissionPlugin {
  return {
    name: 'RBACEscalation',
    validate({ operation, kind, namespace, object, old, user }) {
      if (!object || (operation !== 'CREATE' && operation !== 'UPDATE')) return
      check()({ user, resource: { group: kind.group, resource: kind.plural }, namespace, object, ...(old ? { old } : {}) })
    },
  }
}
