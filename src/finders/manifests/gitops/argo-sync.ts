/** How Argo CD writes and prunes each object, from the sync options of its Application and from its own annotations. */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isHook } from '../../../kubernetes/api/meta/release-hooks.js'
import type { SyncPolicy } from '../input/sync-policy.js'
import { annotationOf, isKind } from '../objects.js'
import { fieldsAt, listAt, textAt, textsAt } from './fields.js'
import { annotations, syncOptions } from './support/argo.js'

const prefix = 'argocd.argoproj.io/'

const valuesOf = (object: KubeObject, key: string): string[] => annotationOf(object, prefix + key).match(/[^,\s]([^,]*[^,\s])?/g) ?? []

export const syncOptionsOf = (application: KubeObject): string[] => textsAt(application, 'spec', 'syncPolicy', 'syncOptions')

export function unsupportedOptions(options: readonly string[]): string[] {
  const parts = options.map((option) => /^([^=]*)=?(.*)$/s.exec(option) ?? [])
  return parts.flatMap(([, name = '', value = '']) => syncOptions.unsupportedValue(name, value)).map((one) => `the sync option ${one}`)
}

export function unsupportedAnnotations(object: KubeObject): string[] {
  const keys = Object.keys(fieldsAt(object, 'metadata', 'annotations')).flatMap((key) =>
    key.startsWith(prefix) ? key.slice(prefix.length) : [],
  )
  const names = keys.flatMap((key) => valuesOf(object, key).flatMap((value) => annotations.unsupportedValue(key, value)))
  return [...names.map((name) => prefix + name), ...unsupportedOptions(valuesOf(object, 'sync-options'))]
}

/** The fields that `ignoreDifferences` names for the object, as JSON pointers, jq paths or field managers. */
export function ignoredFields(application: KubeObject, { kind, metadata }: KubeObject): string[] {
  return listAt(application, 'spec', 'ignoreDifferences')
    .filter((rule) => [kind, '*'].includes(textAt(rule, 'kind') ?? '') && (textAt(rule, 'name') ?? metadata.name) === metadata.name)
    .flatMap((rule) => ['jsonPointers', 'jqPathExpressions', 'managedFieldsManagers'].flatMap((field) => textsAt(rule, field)))
}

export const isReplicas = (field: string): boolean => field === '/spec/replicas' || field === '.spec.replicas'

export function argoPolicy(application: KubeObject, object: KubeObject): SyncPolicy {
  const own = valuesOf(object, 'sync-options')
  const all = [...own, ...syncOptionsOf(application)]
  const isServerSide = all.includes('ServerSideApply=true') && !own.includes('ServerSideApply=false')
  const isReplaced = all.includes('Replace=true') && !own.includes('Replace=false')
  const verb = isReplaced ? 'replace' : isServerSide ? 'apply' : 'client-apply'
  // Argo CD first runs `kubectl auth reconcile`, which creates a binding again if its role changes.
  const isBinding = isKind(object, 'rbac.authorization.k8s.io/RoleBinding', 'rbac.authorization.k8s.io/ClusterRoleBinding')
  const comparison = valuesOf(application, 'compare-options')
  const asksForDiff = comparison.includes('ServerSideDiff=true') || syncOptionsOf(application).includes('ServerSideApply=true')
  const isDiffedOnServer =
    !isHook(object) && (own.includes('ServerSideApply=true') || (asksForDiff && !comparison.includes('ServerSideDiff=false')))
  // Force has an effect only as an annotation.
  const isForced = (own.includes('Force=true') && verb !== 'apply') || (isBinding && verb === 'client-apply')
  const replacesSome = isReplaced && all.includes('ApplyOutOfSyncOnly=true')
  return {
    verb,
    isKept: all.find((option) => option.startsWith('Prune=')) === 'Prune=false',
    isPrunedLast: all.includes('PruneLast=true'),
    isDiffedOnServer,
    isRecreated: isForced && !isDiffedOnServer,
    mayIgnoreChanges: replacesSome || !ignoredFields(application, object).every(isReplicas),
    unsupported: unsupportedAnnotations(object),
  }
}
