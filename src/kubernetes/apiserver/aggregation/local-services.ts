/**
 * Builds the local APIServices: one for each built-in group-version and one for each served CRD version (kubernetes
 * pkg/controlplane/apiserver/aggregator.go, crdregistration).
 */

import { getOwn } from '../../../base/records.js'
import { apiVersionOf } from '../../api/meta/object.js'
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.js'
import type { BootstrapObject } from '../resource/options.js'

/** Marks an APIService that the server manages: 'onstart' only at startup, 'true' continuously. */
export const automanaged = 'kube-aggregator.kubernetes.io/automanaged'
/** This group has no APIService, because a broken one would block its own repair. */
const ownGroup = 'apiregistration.k8s.io'

/** groupPriorityMinimum by group. Other groups get customGroupPriority. */
const groupPriorities: Readonly<Record<string, number>> = {
  '': 18_000,
  [ownGroup]: 20_000,
  apps: 17_800,
  'events.k8s.io': 17_750,
  'authentication.k8s.io': 17_700,
  'authorization.k8s.io': 17_600,
  autoscaling: 17_500,
  batch: 17_400,
  'certificates.k8s.io': 17_300,
  'networking.k8s.io': 17_200,
  policy: 17_100,
  'rbac.authorization.k8s.io': 17_000,
  'storage.k8s.io': 16_800,
  'admissionregistration.k8s.io': 16_700,
  'apiextensions.k8s.io': 16_700,
  'scheduling.k8s.io': 16_600,
  'coordination.k8s.io': 16_500,
  'node.k8s.io': 16_300,
  'discovery.k8s.io': 16_200,
  'resource.k8s.io': 16_200,
  'flowcontrol.apiserver.k8s.io': 16_100,
  'internal.apiserver.k8s.io': 16_000,
  'storagemigration.k8s.io': 15_800,
}
const customGroupPriority = 1000
const customVersionPriority = 100
/** versionPriority, where it differs from versionPriorityUsual. */
const versionPriorities: Readonly<Record<string, number>> = {
  v1: 1,
  'autoscaling/v2': 30,
  'flowcontrol.apiserver.k8s.io/v1': 21,
  'resource.k8s.io/v1': 21,
  'admissionregistration.k8s.io/v1beta1': 12,
  'admissionregistration.k8s.io/v1alpha1': 9,
  'certificates.k8s.io/v1beta1': 9,
  'certificates.k8s.io/v1alpha1': 1,
  'coordination.k8s.io/v1beta1': 13,
  'coordination.k8s.io/v1alpha2': 12,
  'internal.apiserver.k8s.io/v1alpha1': 9,
  'networking.k8s.io/v1beta1': 9,
  'resource.k8s.io/v1beta1': 9,
  'resource.k8s.io/v1alpha3': 1,
  'scheduling.k8s.io/v1alpha2': 2,
  'storage.k8s.io/v1beta1': 9,
  'storagemigration.k8s.io/v1beta1': 9,
}
const versionPriorityUsual = 15

/** The discovery priority of a locally served group. */
export function groupPriorityOf(group: string): number {
  return getOwn(groupPriorities, group) ?? customGroupPriority
}

interface GroupVersion {
  readonly group: string
  readonly version: string
}

/** The APIServices of built-in group-versions. `now` is an RFC 3339 timestamp. */
export function builtinServices(groupVersions: readonly GroupVersion[], now: string): BootstrapObject[] {
  return groupVersions
    .filter(({ group }) => group !== ownGroup)
    .map((one) =>
      apiService(one, { managed: 'onstart', versionPriority: getOwn(versionPriorities, apiVersionOf(one)) ?? versionPriorityUsual, now }),
    )
}

/** The APIServices of the versions that the CRDs serve. */
export function customServices(definitions: readonly CustomResourceDefinition[], now: string): BootstrapObject[] {
  const found = new Map<string, GroupVersion>()
  for (const { spec } of definitions)
    for (const { name, served } of spec.versions) if (served) found.set(`${name}.${spec.group}`, { group: spec.group, version: name })
  return [...found.values()].map((one) => apiService(one, { managed: 'true', versionPriority: customVersionPriority, now }))
}

function apiService(
  { group, version }: GroupVersion,
  { managed, versionPriority, now }: { readonly managed: string; readonly versionPriority: number; readonly now: string },
): BootstrapObject {
  return {
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: `${version}.${group}`, labels: { [automanaged]: managed } },
    spec: { ...(group ? { group } : {}), version, groupPriorityMinimum: groupPriorityOf(group), versionPriority },
    status: {
      conditions: [
        {
          type: 'Available',
          status: 'True',
          lastTransitionTime: now,
          reason: 'Local',
          message: 'Local APIServices are always available',
        },
      ],
    },
  }
}
