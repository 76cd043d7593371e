/**
 * A StatefulSet pod's identity: its ordinal, and the name, hostname, labels and claims derived from it
 * (pkg/controller/statefulset/stateful_set_utils.go).
 */

import { findNamed } from '../../../base/memo.js'
import { cloneJson } from '../../../base/records.js'
import type { StatefulSet } from '../../api/types/apps-v1.js'
import type { PersistentVolumeClaim, Pod, PodTemplateSpec, Volume } from '../../api/types/core-v1.js'
import { controllerReference } from '../framework/ownership.js'
import { podFromTemplate } from '../framework/pods.js'
import { revisionLabel } from '../framework/revisions.js'

const podNameLabel = 'statefulset.kubernetes.io/pod-name'
const podIndexLabel = 'apps.kubernetes.io/pod-index'

/** Returns the ordinal of a pod named `<set>-<ordinal>`, or undefined for any other name. */
export function ordinalOf({ metadata }: StatefulSet, pod: Pod): number | undefined {
  const [, parent, digits] = /^(.*)-([0-9]+)$/.exec(pod.metadata.name) ?? []
  const ordinal = Number(digits)
  return parent === metadata.name && ordinal < 2 ** 31 ? ordinal : undefined
}

export function replicasOf({ spec }: StatefulSet): number {
  return spec?.replicas ?? 1
}

export function startOrdinal({ spec }: StatefulSet): number {
  return spec?.ordinals?.start ?? 0
}

/** Reports whether the StatefulSet should have a pod with this ordinal. */
export function isInRange(set: StatefulSet, ordinal: number): boolean {
  const start = startOrdinal(set)
  return ordinal >= start && ordinal < start + replicasOf(set)
}

/** Returns the revision name from the pod's label. */
export function revisionOf({ metadata }: Pod): string {
  return metadata.labels?.[revisionLabel] ?? ''
}

/** Builds the pod for an ordinal from a template. */
export function podFor(set: StatefulSet, template: PodTemplateSpec, revision: string, ordinal: number): Pod {
  const { name, namespace = '' } = set.metadata
  const pod = podFromTemplate(template, namespace, `${name}-`, controllerReference(set))
  const podName = `${name}-${ordinal}`
  return {
    ...pod,
    metadata: {
      ...pod.metadata,
      name: podName,
      labels: { ...pod.metadata.labels, ...identityLabels(podName, ordinal), [revisionLabel]: revision },
    },
    spec: {
      ...(pod.spec ?? { containers: [] }),
      hostname: podName,
      subdomain: set.spec?.serviceName || undefined,
      volumes: volumesFor(set, ordinal, pod.spec?.volumes),
    },
  }
}

function identityLabels(podName: string, ordinal: number): Record<string, string> {
  return { [podNameLabel]: podName, [podIndexLabel]: String(ordinal) }
}

interface ClaimSlot {
  /** Its name is also that of the pod's volume. */
  readonly template: PersistentVolumeClaim
  readonly claimName: string
}

/** Returns the names of an ordinal's claims, each with its template. */
export function claimsFor({ metadata, spec }: StatefulSet, ordinal: number): ClaimSlot[] {
  return (spec?.volumeClaimTemplates ?? []).map((template) => ({
    template,
    claimName: `${template.metadata.name}-${metadata.name}-${ordinal}`,
  }))
}

/** Builds a claim from its template. */
export function claimFor({ metadata, spec }: StatefulSet, { template, claimName }: ClaimSlot): PersistentVolumeClaim {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      ...template.metadata,
      name: claimName,
      ...(metadata.namespace ? { namespace: metadata.namespace } : {}),
      labels: { ...template.metadata.labels, ...spec?.selector.matchLabels },
    },
    ...(template.spec ? { spec: cloneJson(template.spec) } : {}),
  }
}

/** Returns one volume for each claim, followed by the pod's own volumes that no claim overrides. */
function volumesFor(set: StatefulSet, ordinal: number, own: readonly Volume[] = []): Volume[] {
  const claimed = claimsFor(set, ordinal).map(({ template, claimName }) => ({
    name: template.metadata.name,
    persistentVolumeClaim: { claimName },
  }))
  return [...claimed, ...own.filter(({ name }) => !findNamed(claimed, name))]
}

/** Returns a strategic merge patch that restores the pod's identity labels and volumes, or undefined if they are correct. */
export function identityPatch(set: StatefulSet, pod: Pod, ordinal: number): object | undefined {
  const { name, uid, labels } = pod.metadata
  const labelled = labels?.[podNameLabel] === name
  const volumes = volumesFor(set, ordinal, pod.spec?.volumes)
  const stored = claimsFor(set, ordinal).every(
    ({ template, claimName }) => findNamed(pod.spec?.volumes, template.metadata.name)?.persistentVolumeClaim?.claimName === claimName,
  )
  if (labelled && stored) return undefined
  return {
    metadata: { uid, ...(labelled ? {} : { labels: identityLabels(name, ordinal) }) },
    ...(stored ? {} : { spec: { volumes } }),
  }
}
