/** Well-known labels, annotations, finalizers and namespaces. */
import type { Work } from './resources.js'

export const fieldManager = 'troupe-federation'
export const credentialsNamespace = 'karmada-cluster'
export const managedLabel = 'karmada.io/managed'
/** On a member's object: the hub and the member name under which it was propagated. */
export const ownerAnnotation = 'troupe.dev/federation-owner'
/** On a Cluster: unjoin without contacting the member. */
export const keepResourcesAnnotation = 'troupe.dev/keep-resources'
export const policyAnnotation = 'propagationpolicy.karmada.io/name'
export const workFinalizer = 'karmada.io/execution-controller'
export const clusterFinalizer = 'karmada.io/cluster-controller'
export const memberNamePattern = '^[a-z0-9]([-a-z0-9]{0,46}[a-z0-9])?$'

const executionPrefix = 'karmada-es-'
/** The hub's namespace for one member's Works. */
export const executionSpaceOf = (member: string): string => executionPrefix + member
/** '' for a Work outside the execution spaces. */
export const memberOf = ({ metadata: { namespace = '' } }: Work): string =>
  namespace.startsWith(executionPrefix) ? namespace.slice(executionPrefix.length) : ''

export const groupOf = ({ apiVersion }: { apiVersion: string }): string => apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))

export const isBuiltinGroup = (group: string): boolean =>
  /^[a-z]*$|^(networking|rbac\.authorization|coordination|discovery|resource)\.k8s\.io$/.test(group)
