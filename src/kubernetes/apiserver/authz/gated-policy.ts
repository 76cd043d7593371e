/** The roles and rules of upstream's default policy that depend on a feature gate whose default the user has changed. */
import type { GateName, Gates } from '../../api/gates/history.js'
import type { PolicyRule } from './authorizer.js'
import { on, type RoleSpec, url } from './bootstrap-notation.js'

const devices = 'resource.k8s.io'
const controller = (name: string): string => `system:controller:${name}-controller`
const binding = on('patch,update', devices, 'resourceclaims/binding')

/** A role exists only while all of its gates are on. Its binding has the same name. */
const gatedRoles: Readonly<Record<string, readonly GateName[]>> = {
  [controller('device-taint-eviction')]: ['DynamicResourceAllocation', 'DRADeviceTaints'],
  [controller('resource-claim')]: ['DynamicResourceAllocation'],
  [controller('selinux-warning')]: ['SELinuxChangePolicy'],
  [controller('volumeattributesclass-protection')]: ['VolumeAttributesClass'],
}

/** The rules that each gate adds, by role. */
const gatedRules: Readonly<Partial<Record<GateName, Readonly<Record<string, readonly PolicyRule[]>>>>> = {
  ComponentFlagz: { 'system:monitoring': [url('get', '/flagz')] },
  ComponentStatusz: { 'system:monitoring': [url('get', '/statusz')] },
  DRAExtendedResource: { 'system:kube-scheduler': [on('create,delete', devices, 'resourceclaims')] },
  DRAResourceClaimGranularStatusAuthorization: { 'system:kube-scheduler': [binding], [controller('resource-claim')]: [binding] },
  DynamicResourceAllocation: {
    'system:aggregate-to-edit': [on('create,delete,deletecollection,patch,update', devices, 'resourceclaims,resourceclaimtemplates')],
    'system:aggregate-to-view': [on('get,list,watch', devices, 'resourceclaims,resourceclaims/status,resourceclaimtemplates')],
    'system:kube-scheduler': [
      // It includes the rule of DRAExtendedResource, which Kubernetes 1.34 lets a user turn on without this gate.
      on('create,delete,get,list,patch,update,watch', devices, 'deviceclasses,resourceclaims,resourceclaims/status,resourceslices'),
      on('update', '', 'pods/finalizers'),
    ],
    'system:node': [on('get', devices, 'resourceclaims'), on('deletecollection', devices, 'resourceslices')],
  },
  KubeletFineGrainedAuthz: { 'system:kubelet-api-admin': [on('*', '', 'nodes/configz,nodes/healthz,nodes/pods')] },
  KubeletServiceAccountTokenForCredentialProviders: { 'system:node': [on('get', '', 'serviceaccounts')] },
}

/** Returns undefined if the release's default applies. */
export function isRoleEnabled(name: string, { gatesOn = [], gatesOff = [] }: Gates): boolean | undefined {
  const gates = gatedRoles[name] ?? []
  if (gates.some((gate) => gatesOff.includes(gate))) return false
  return gates.some((gate) => gatesOn.includes(gate)) || undefined
}

export function withGatedRules(role: RoleSpec, { gatesOn = [], gatesOff = [] }: Gates): RoleSpec {
  const rulesOf = (gates: readonly string[]): PolicyRule[] => gates.flatMap((gate) => gatedRules[gate as GateName]?.[role.name] ?? [])
  const added = rulesOf(gatesOn)
  const removed = rulesOf(gatesOff)
  if (added.length + removed.length === 0) return role
  return { ...role, rules: [...role.rules, ...added].flatMap((rule) => without(rule, removed)) }
}

/** Takes from a rule the resources and URLs for which `removed` covers all its verbs. Returns nothing if none are left. */
function without(rule: PolicyRule, removed: readonly PolicyRule[]): PolicyRule[] {
  const targets = rule.nonResourceURLs ? 'nonResourceURLs' : 'resources'
  const covering = removed.filter(
    ({ apiGroups, verbs }) => apiGroups?.[0] === rule.apiGroups?.[0] && rule.verbs.every((verb) => verbs.includes(verb)),
  )
  const left = (rule[targets] ?? []).filter((target) => !covering.some((other) => other[targets]?.includes(target)))
  return left.length > 0 ? [{ ...rule, [targets]: left }] : []
}
