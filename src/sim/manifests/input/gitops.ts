/** Accounts for the controllers between a repository and its cluster, which do not run in a check. */
import { CodedError } from '../../../base/errors.js'
import { grouped } from '../../../base/lists.js'
import { getOwn } from '../../../base/records.js'
import { groupKindOf } from '../../../checks/invariants/cluster-state.js'
import type { Manifest, ManifestCheckOptions } from '../types.js'
import { type InputRemarks, listLines } from './remarks.js'

export interface CheckInput {
  readonly manifests: readonly Manifest[]
  readonly upgradeTo?: readonly Manifest[] | undefined
  readonly remarks?: InputRemarks | undefined
}

/** The kinds that make a controller deploy other objects. */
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

/** The input as its cluster would receive it. Throws 'InvalidManifest' if all of it was skipped. */
export function asDelivered(input: CheckInput & ManifestCheckOptions): CheckInput & { readonly remarks: InputRemarks } {
  const { manifests, upgradeTo, remarks = { assumed: [], notChecked: [] } } = input
  const notChecked = [...deployerLines([...manifests, ...(upgradeTo ?? [])]), ...remarks.notChecked]
  if (manifests.length === 0 && notChecked.length > 0)
    throw new CodedError(
      'InvalidManifest',
      ['Cannot check the manifests: the input has no Kubernetes object', ...notChecked].join('\n  Skipped '),
    )
  return { manifests, upgradeTo, remarks: { ...remarks, notChecked } }
}

function deployerLines(manifests: readonly Manifest[]): string[] {
  return [...grouped(manifests, ({ object }) => getOwn(deployers, groupKindOf(object)))].flatMap(([deployer, all]) => {
    const names = all.map(
      ({ object: { kind, metadata } }) => `${kind} ${metadata.namespace ? `${metadata.namespace}/` : ''}${metadata.name}`,
    )
    return deployer ? listLines(`what ${deployer} deploys for`, [...new Set(names)].sort()) : []
  })
}
