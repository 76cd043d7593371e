/**
 * Converts objects between the served versions of a kind and its storage version. Most kinds differ only in apiVersion. The exceptions are:
 * - Events: core/v1 and events.k8s.io/v1 name the same fields differently.
 * - HorizontalPodAutoscaler: v1 has only a CPU target and carries the rest in annotations (pkg/apis/autoscaling/v1/conversion.go;
 *   api/kinds/autoscaling/conversion.ts).
 * - PodCertificateRequest: v1 lacks the older proof of possession.
 * - Resource claims and slices in v1beta1 (api/kinds/resource/v1beta1.ts).
 */
import { convertCustom } from '../../api/custom/versions.js'
import type { Kind } from '../../api/kind.js'
import { autoscalerFromV1, autoscalerToV1 } from '../../api/kinds/autoscaling/conversion.js'
import { defaultAutoscaler } from '../../api/kinds/autoscaling/horizontal-pod-autoscaler.js'
import { v1beta1Conversions } from '../../api/kinds/resource/v1beta1.js'
import { apiVersionOf, type KubeObject } from '../../api/meta/object.js'

/**
 * Converts an object that the caller owns. It may modify the object in place. The field manager sets `isTracking`, because it must see
 * what an apply has removed: nothing is then defaulted, and nulls stay.
 */
export type Convert = (object: KubeObject, isTracking?: boolean) => KubeObject

const eventFields: readonly (readonly [string, string])[] = [
  ['involvedObject', 'regarding'],
  ['message', 'note'],
  ['source', 'deprecatedSource'],
  ['firstTimestamp', 'deprecatedFirstTimestamp'],
  ['lastTimestamp', 'deprecatedLastTimestamp'],
  ['count', 'deprecatedCount'],
  ['reportingComponent', 'reportingController'],
]

const conversions: ReadonlyMap<string, Convert> = new Map<string, Convert>([
  ['Event v1 events.k8s.io/v1', (object) => rename(object, 'events.k8s.io/v1', eventFields)],
  [
    'Event events.k8s.io/v1 v1',
    (object) =>
      rename(
        object,
        'v1',
        eventFields.map(([a, b]) => [b, a] as const),
      ),
  ],
  ['HorizontalPodAutoscaler autoscaling/v2 autoscaling/v1', autoscalerToV1],
  [
    'HorizontalPodAutoscaler autoscaling/v1 autoscaling/v2',
    (object, isTracking) => {
      const scaler = autoscalerFromV1(object)
      if (!isTracking) defaultAutoscaler(scaler)
      return scaler
    },
  ],
  [
    'PodCertificateRequest certificates.k8s.io/v1beta1 certificates.k8s.io/v1',
    (object) => {
      const { pkixPublicKey: _key, proofOfPossession: _proof, ...spec } = object.spec as Record<string, unknown>
      return { ...object, apiVersion: 'certificates.k8s.io/v1', spec }
    },
  ],
  ...Object.entries(v1beta1Conversions).flatMap(([kind, { toV1, fromV1 }]) => [
    [`${kind} resource.k8s.io/v1beta1 resource.k8s.io/v1`, toV1] as const,
    [`${kind} resource.k8s.io/v1 resource.k8s.io/v1beta1`, fromV1] as const,
  ]),
])

/** Returns the conversion between two versions of a kind. The default only rewrites apiVersion. */
export function conversionOf({ kind, versions }: Pick<Kind, 'kind' | 'versions'>, from: string, to: string): Convert {
  if (versions) return (object, isTracking) => convertCustom(object, to, versions, isTracking)
  return conversions.get(`${kind} ${from} ${to}`) ?? ((object) => Object.assign(object, { apiVersion: to }))
}

export function isStorageVersion(kind: Kind): boolean {
  return kind.group === kind.storedAs.group && kind.version === kind.storedAs.version
}

/** Converts to the storage version. The caller must not use `object` afterwards. */
export function toStorage(kind: Kind, object: KubeObject): KubeObject {
  if (isStorageVersion(kind)) return object
  return conversionOf(kind, apiVersionOf(kind), apiVersionOf(kind.storedAs))(object)
}

/** Whether an object that is unchanged in this version can still change in storage. */
export const changesInRoundTrip = (kind: Kind): boolean => kind.group === 'autoscaling' && !isStorageVersion(kind)

/**
 * A round trip through autoscaling/v1 reorders metrics, and one through certificates.k8s.io/v1 loses fields. The part that a write cannot
 * change is therefore taken from the stored object.
 */
export function withUntouchedPart(kind: Kind, isStatusWrite: boolean, converted: KubeObject, stored: KubeObject): KubeObject {
  if (kind.group === 'certificates.k8s.io' && kind.kind === 'PodCertificateRequest') return { ...converted, spec: stored.spec }
  if (!changesInRoundTrip(kind)) return converted
  return isStatusWrite ? { ...converted, spec: stored.spec } : { ...converted, status: stored.status }
}

/** Converts to the served version. The caller must not use `object` afterwards. */
export function fromStorage(kind: Kind, object: KubeObject): KubeObject {
  if (isStorageVersion(kind)) return object
  return conversionOf(kind, apiVersionOf(kind.storedAs), apiVersionOf(kind))(object)
}

function rename(object: KubeObject, apiVersion: string, names: readonly (readonly [string, string])[]): KubeObject {
  const renamed = new Map(names)
  const entries = Object.entries(object).map(([name, value]) => [renamed.get(name) ?? name, value])
  return { ...Object.fromEntries(entries), apiVersion } as KubeObject
}
