/**
 * Builds the default RBAC roles and bindings from bootstrap-cluster-roles.ts and its siblings. The server creates them and keeps them up to
 * date, as the annotation rbac.authorization.kubernetes.io/autoupdate permits.
 */

import { defaultKubernetesVersion } from '../../../base/kubernetes-version.js'
import type { Gates } from '../../api/gates/history.js'
import type { ControllerAccount } from '../protocol.js'
import type { BootstrapObject } from '../resource/resources.js'
import { clusterRoleBindings, roleBindings } from './bootstrap-bindings.js'
import { clusterRoles } from './bootstrap-cluster-roles.js'
import { controllerRoles } from './bootstrap-controller-roles.js'
import { namespaceRoles } from './bootstrap-namespace-roles.js'
import type { BindingSpec, RoleSpec } from './bootstrap-notation.js'
import { olderPolicies } from './bootstrap-releases.js'
import {
  componentBindings,
  componentRoles,
  dnsBinding,
  dnsConfigBinding,
  dnsConfigRole,
  dnsRole,
  networkPolicyBinding,
  networkPolicyRole,
} from './component-rbac.js'
import { isRoleEnabled, withGatedRules } from './gated-policy.js'
import { optionalPolicy, type PolicyPart } from './optional-policy.js'
import { rbacGroup } from './policy.js'

const apiVersion = `${rbacGroup}/v1`
const annotations = { 'rbac.authorization.kubernetes.io/autoupdate': 'true' }
const bootstrapLabels = { 'kubernetes.io/bootstrapping': 'rbac-defaults' }

/** Returns the roles before their bindings. `enabled` lists the group-versions and feature gates enabled beyond the defaults. */
export function bootstrapPolicy(
  enabled: readonly string[] = [],
  controllers: readonly ControllerAccount[] = [],
  gates: Gates = {},
): BootstrapObject[] {
  const upstream = upstreamPolicy(gates)
  const parts = [
    ...new Set([...enabled, gates.kubernetesVersion ?? defaultKubernetesVersion].flatMap((name) => optionalPolicy[name] ?? [])),
    ...controllers.map((one) => controllerPolicy(one, enabled)),
  ]
  const withExtraRules = (role: RoleSpec): RoleSpec => {
    const extra = parts.flatMap(({ rules }) => rules?.[role.name] ?? [])
    return extra.length > 0 ? { ...role, rules: [...role.rules, ...extra] } : role
  }
  const roles = parts.flatMap((part) => part.roles ?? [])
  const bindings = parts.flatMap((part) => part.bindings ?? [])
  return [
    ...[...upstream.clusterRoles, ...componentRoles, ...upstream.roles, ...roles].map((role) => roleObject(withExtraRules(role))),
    ...[...upstream.clusterRoleBindings, ...componentBindings, ...roleBindings, ...bindings].map(bindingObject),
  ]
}

/** A release's default policy. A role that the release lacks takes the binding of the same name with it. */
function upstreamPolicy(gates: Gates) {
  const { missing = [], roles: older = [] } = olderPolicies[gates.kubernetesVersion ?? defaultKubernetesVersion] ?? {}
  const exists = ({ name }: { readonly name: string }): boolean => isRoleEnabled(name, gates) ?? !missing.includes(name)
  const asReleased = (role: RoleSpec): RoleSpec =>
    older.find(({ name, namespace }) => name === role.name && namespace === role.namespace) ?? role
  return {
    clusterRoles: [...clusterRoles, ...controllerRoles].filter(exists).map((role) => withGatedRules(asReleased(role), gates)),
    roles: namespaceRoles.filter(exists).map(asReleased),
    clusterRoleBindings: clusterRoleBindings.filter(exists),
  }
}

/** Returns the ClusterRole and binding of a controller that has its own rules. */
function controllerPolicy({ name, serviceAccount = name, rules, requiresApi }: ControllerAccount, enabled: readonly string[]): PolicyPart {
  if (!rules || (requiresApi && !requiresApi.some((api) => enabled.includes(api)))) return {}
  const role = `system:controller:${serviceAccount}`
  return {
    roles: [{ name: role, rules }],
    bindings: [{ name: role, role: `ClusterRole ${role}`, subjects: [`ServiceAccount kube-system ${serviceAccount}`] }],
  }
}

/** The roles and bindings of the cluster DNS. */
export function dnsPolicy(): BootstrapObject[] {
  return [roleObject(dnsRole), bindingObject(dnsBinding), roleObject(dnsConfigRole), bindingObject(dnsConfigBinding)]
}

/** Lets the proxies read what they need to enforce NetworkPolicy. */
export function podNetworkPolicy(): BootstrapObject[] {
  return [roleObject(networkPolicyRole), bindingObject(networkPolicyBinding)]
}

function roleObject({ name, namespace, labels, aggregates, rules }: RoleSpec): BootstrapObject {
  const aggregationRule = aggregates && { clusterRoleSelectors: aggregates.map((label) => ({ matchLabels: { [label]: 'true' } })) }
  return {
    apiVersion,
    kind: namespace === undefined ? 'ClusterRole' : 'Role',
    metadata: { name, ...(namespace === undefined ? {} : { namespace }), labels: { ...bootstrapLabels, ...labels }, annotations },
    ...(aggregationRule ? { aggregationRule } : {}),
    rules: aggregates ? null : rules,
  }
}

function bindingObject({ name, namespace, role, subjects }: BindingSpec): BootstrapObject {
  const [kind = '', ...roleName] = role.split(' ')
  return {
    apiVersion,
    kind: namespace === undefined ? 'ClusterRoleBinding' : 'RoleBinding',
    metadata: { name, ...(namespace === undefined ? {} : { namespace }), labels: bootstrapLabels, annotations },
    ...(subjects.length > 0 ? { subjects: subjects.map(subjectOf) } : {}),
    roleRef: { apiGroup: rbacGroup, kind, name: roleName.join(' ') },
  }
}

function subjectOf(spec: string): object {
  const [kind = '', ...rest] = spec.split(' ')
  if (kind === 'ServiceAccount') return { kind, name: rest[1], namespace: rest[0] }
  return { kind, name: rest.join(' '), apiGroup: rbacGroup }
}
