/** Adapts the manifests of a GitOps repository. Flux, Argo CD, SOPS and the operators that create Secrets do not run in a check. */

import { CodedError } from '../../../base/errors.js'
import { grouped } from '../../../base/lists.js'
import { getOwn, isRecord } from '../../../base/records.js'
import { describeObject, groupKindOf } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { ChartRecording } from '../recording.js'
import type { Manifest, ManifestCheckOptions } from '../types.js'
import { Assumptions } from './assumptions.js'
import { secretsMadeFrom } from './operator-secrets.js'
import { type InputRemarks, listLines, type Skipped } from './remarks.js'
import type { Sync } from './sync-policy.js'
import { hasVariable, isEncrypted, unknownFields, withKnownValues } from './unknown-values.js'

export interface CheckInput {
  /** The plain manifests. If a chart is checked, they are the objects that its cluster already has, such as Nodes and CRDs. */
  readonly manifests: readonly Manifest[]
  readonly upgradeTo?: readonly Manifest[] | undefined
  /** Whether the upgrade deletes the objects of `manifests` that `upgradeTo` lacks, as pruning does in Flux and Argo CD. */
  readonly prunes?: boolean | undefined
  /**
   * Set if the applications that Flux and Argo CD objects declare get checks of their own, so that they are not reported as skipped.
   * 'resolved' also means that Flux's variables have already been replaced.
   */
  readonly deployers?: 'followed' | 'resolved' | undefined
  /** Whether a namespaced object must name its namespace, as it must for a Flux Kustomization. */
  readonly requiresNamespaces?: boolean | undefined
  /** Set for an application of Flux or Argo CD. `upgradeSync` belongs to `upgradeTo`. */
  readonly sync?: Sync | undefined
  readonly upgradeSync?: Sync | undefined
  /** The namespaces that the last release may not assume, each with a clause that says why. */
  readonly absentNamespaces?: ReadonlyMap<string, string> | undefined
  /** What Helm did with the chart, if there is one. */
  readonly recording?: ChartRecording | undefined
  readonly remarks?: ReaderRemarks | undefined
}

/** The remarks from reading the files. */
export interface ReaderRemarks extends Omit<InputRemarks, 'notChecked' | 'missing'> {
  /** What is no input of the check, or is excluded. */
  readonly skipped: readonly Skipped[]
  /** What is input, but could not be read. It prevents a pass. */
  readonly unread?: readonly Skipped[]
}

/** The settings of asDelivered(), and the remarks that it collects. */
interface Delivery {
  readonly assumed: Assumptions
  readonly leftOut: Skipped[]
  readonly usesFlux: boolean
  readonly namespace: string
}

/** The kinds that make a controller deploy other objects, each with that controller's name. */
const deployers: Readonly<Record<string, string>> = {
  'helm.toolkit.fluxcd.io/HelmRelease': 'Flux',
  'helm.fluxcd.io/HelmRelease': 'Flux',
  'kustomize.toolkit.fluxcd.io/Kustomization': 'Flux',
  'fluxcd.controlplane.io/ResourceSet': 'Flux',
  'fluxcd.controlplane.io/FluxInstance': 'Flux',
  'argoproj.io/Application': 'Argo CD',
  'argoproj.io/ApplicationSet': 'Argo CD',
  'argoproj.io/Rollout': 'Argo Rollouts',
  'helm.cattle.io/HelmChart': 'the Helm controller of K3s',
}

/**
 * Returns the input as a cluster would receive it: with the Secrets that operators create, and with placeholders for encrypted values.
 * Objects that depend on unknown values are skipped. Throws 'InvalidManifest' if no object remains.
 */
export function asDelivered(
  input: CheckInput & ManifestCheckOptions,
): Pick<CheckInput, 'manifests' | 'upgradeTo'> & { readonly remarks: InputRemarks } {
  const { remarks = { assumed: [], skipped: [] }, recording, namespace = 'default' } = input
  const ofChart = [...(recording?.install.rendered ?? []), ...(recording?.upgrade?.rendered ?? [])]
  const all = [...ofChart, ...input.manifests, ...(input.upgradeTo ?? [])].map(({ object }) => object)
  const delivery: Delivery = {
    assumed: new Assumptions(),
    leftOut: [],
    usesFlux: input.deployers !== 'resolved' && all.some(isFluxObject),
    namespace,
  }
  const deployedBy = (one: KubeObject): Skipped => [`what ${deployerOf(one)} deploys for`, describeObject(one)]
  const unfollowed = input.deployers ? [] : deliveredBy(input).filter(({ object }) => isDeployer(object))
  delivery.leftOut.push(...unfollowed.map(({ object }) => deployedBy(object)))
  const rollouts = all.filter((one) => deployerOf(one) && !isDeployer(one)).map(deployedBy)
  const deliver = (given: readonly Manifest[]): Manifest[] =>
    withSecrets(given, ofChart, delivery).flatMap((one) => resolved(one, delivery) ?? [])
  const manifests = deliver(input.manifests)
  const upgradeTo = input.upgradeTo && deliver(input.upgradeTo)
  const missing = listLines([...delivery.leftOut, ...(remarks.unread ?? [])])
  const notChecked = listLines([...rollouts, ...remarks.skipped])
  if (!recording && !input.deployers && manifests.length === 0 && missing.length + notChecked.length > 0)
    throw new CodedError(
      'InvalidManifest',
      ['Cannot check the manifests: the input has no Kubernetes object', ...missing, ...notChecked].join('\n  Skipped '),
    )
  return {
    manifests,
    upgradeTo,
    remarks: {
      ...remarks,
      assumed: [...remarks.assumed, ...delivery.assumed.lines()],
      hidden: [...(remarks.hidden ?? []), ...delivery.assumed.counts()],
      notChecked,
      missing,
    },
  }
}

/** The manifests with placeholders for what SOPS has encrypted. */
export const decrypted = (manifests: readonly Manifest[]): Manifest[] =>
  manifests.flatMap((one) => resolved(one, { assumed: new Assumptions(), leftOut: [], usesFlux: false, namespace: '' }) ?? [])

export const deployerOf = (object: KubeObject): string | undefined => getOwn(deployers, groupKindOf(object))

/** Whether the object declares an application to deploy. An Argo Rollout does not, because it is only a workload. */
export const isDeployer = (object: KubeObject): boolean => deployerOf(object) !== undefined && object.kind !== 'Rollout'

/** Returns the manifests of the input's last release: the upgrade if there is one, and otherwise the installation. */
export function deliveredBy({ manifests, upgradeTo, recording }: CheckInput): readonly Manifest[] {
  return recording ? [...(upgradeTo ?? []), ...manifests, ...(recording.upgrade ?? recording.install).rendered] : (upgradeTo ?? manifests)
}

/** Whether the object belongs to another application, and so is in the cluster before the release starts. */
export const existsAlready = (manifest: Manifest): boolean => 'exists' in manifest

export const isFluxObject = (object: KubeObject): boolean => deployerOf(object) === 'Flux'

/** Adds the Secrets that operators create. If several objects produce the same Secret, it is added empty, as its keys are unknown. */
function withSecrets(manifests: readonly Manifest[], ofChart: readonly Manifest[], { assumed, namespace }: Delivery): Manifest[] {
  const keyOf = ({ object: { kind, metadata } }: Manifest): string => `${kind} ${metadata.namespace || namespace}/${metadata.name}`
  const written = new Set([...manifests, ...ofChart].map(keyOf))
  const made = manifests.flatMap((source) =>
    secretsMadeFrom(source.object).map((object): Manifest => ({ ...source, object, duplicateKeys: [] })),
  )
  const added = [...grouped(made, keyOf)].flatMap(([key, [first, other]]) => {
    if (!first || written.has(key)) return []
    assumed.assume('operator-secret', 'An operator creates these from a SealedSecret, ExternalSecret or SopsSecret', key)
    return other ? { ...first, object: { ...first.object, data: {} } } : first
  })
  return [...manifests, ...added]
}

/** Returns the manifest with placeholders for encrypted values and Flux's variables, or undefined if the check needs the real values. */
function resolved(manifest: Manifest, { assumed, leftOut, usesFlux }: Delivery): Manifest | undefined {
  const { sops, ...rest } = manifest.object
  // SOPS needs an object's `sops` field to decrypt it, so only an object with that field counts as encrypted.
  const hasSops = isRecord(sops)
  const given = hasSops ? (rest as KubeObject) : manifest.object
  const fluxSubstitutes = usesFlux && manifest.helm === undefined && given.kind !== 'CustomResourceDefinition'
  const hasVariables = fluxSubstitutes && unknownFields(given, hasVariable).length > 0
  if (!hasSops && !hasVariables) return manifest
  const object = withKnownValues(given, (text) => (hasSops && isEncrypted(text)) || (fluxSubstitutes && hasVariable(text)))
  const hasEncryptedName = unknownFields([given.kind, given.metadata.name, given.metadata.namespace], isEncrypted).length > 0
  const name = hasEncryptedName ? manifest.locate([]).file : describeObject(given)
  if (object && hasSops)
    assumed.assume('encrypted-value', 'These are encrypted with SOPS, and are decrypted to valid values before they are applied', name)
  if (!object && !deployerOf(given))
    leftOut.push([
      `objects that depend on ${hasSops ? 'values encrypted with SOPS' : "Flux's variables"} (supply the values, or exclude their files)`,
      name,
    ])
  return object && { ...manifest, object }
}
