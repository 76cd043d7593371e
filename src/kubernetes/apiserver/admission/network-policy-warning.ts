/** For clusters whose pods run but whose NetworkPolicies have no effect. */
import type { AdmissionPlugin } from './plugin.js'

export function networkPolicyWarning(warning: string): AdmissionPlugin {
  return {
    name: 'NetworkPolicyWarning',
    resources: ['networkpolicies'],
    validate({ operation, kind, warn }) {
      if (operation === 'CREATE' && kind.group === 'networking.k8s.io' && kind.plural === 'networkpolicies') warn(warning)
    },
  }
}
