/** Warnings for a Pod's volumes: deprecated types and overlapping file paths (pkg/api/pod/warnings.go). */
import type { Volume, VolumeProjection } from '../../types/core-v1.js'
import type { FieldPath } from '../../validation/field-path.js'
import { deprecatedVolumeWarnings } from './retired-volumes.js'

const retired = ['photonPersistentDisk', 'gitRepo', 'scaleIO', 'flocker', 'storageos', 'quobyte', 'glusterfs', 'cephfs', 'rbd'] as const
/** For each volume. The number of pairs grows with the square of the number of items. */
const overlapsMax = 100

export function volumeWarnings(volumes: readonly Volume[], path: FieldPath): string[] {
  return [...volumes.flatMap((volume, i) => deprecatedVolumeWarnings(volume, retired, path.index(i))), ...volumes.flatMap(overlapWarnings)]
}

/** A file of a volume. In a projected volume, `source` says where it comes from. */
/** The overlapping paths that are compared in pairs. */
const suspectsMax = 200

interface Item {
  readonly path?: string | undefined
  readonly source?: string
}

function overlapWarnings({ name, configMap, secret, downwardAPI, projected }: Volume): string[] {
  const title = `volume ${JSON.stringify(name)}`
  const sources = projected?.sources ?? []
  const empty = sources.filter((source) => Object.values(source).every((value) => value === undefined))
  return [
    ...overlaps(configMap?.items, `${title} (ConfigMap ${JSON.stringify(configMap?.name ?? '')})`),
    ...overlaps(secret?.items, `${title} (Secret ${JSON.stringify(secret?.secretName ?? '')})`),
    ...overlaps(downwardAPI?.items, `${title} (DownwardAPI)`),
    ...empty.map(() => `${title} (Projected) has no sources provided`),
    // All sources of a projected volume share one directory.
    ...overlaps(sources.flatMap(itemsOf), `${title} (Projected)`),
  ]
}

function itemsOf({ configMap, secret, downwardAPI, serviceAccountToken, clusterTrustBundle, podCertificate }: VolumeProjection): Item[] {
  const from = (source: string, items: readonly Item[] = []) => items.map(({ path }) => ({ path, source }))
  const bundleName = clusterTrustBundle?.name ?? clusterTrustBundle?.signerName ?? ''
  return [
    ...from(`ConfigMap ${JSON.stringify(configMap?.name ?? '')}`, configMap?.items),
    ...from(`Secret ${JSON.stringify(secret?.name ?? '')}`, secret?.items),
    ...from('DownwardAPI', downwardAPI?.items),
    { path: serviceAccountToken?.path, source: 'ServiceAccountToken' },
    { path: clusterTrustBundle?.path, source: `ClusterTrustBundle ${JSON.stringify(bundleName)}` },
    { path: podCertificate?.certificateChainPath, source: 'PodCertificate chain' },
    { path: podCertificate?.keyPath, source: 'PodCertificate key' },
    { path: podCertificate?.credentialBundlePath, source: 'PodCertificate credential bundle' },
  ]
}

/** One warning for each pair of items whose paths are equal, or of which one is below the other. */
function overlaps(items: readonly Item[] | undefined, label: string): string[] {
  const files = (items ?? []).flatMap(({ path = '', source }) => {
    const trimmed = path.replace(/(?<!\/)\/+$/, '')
    return trimmed ? [{ prefix: `${trimmed}/`, text: JSON.stringify(trimmed) + (source ? ` (${source})` : '') }] : []
  })
  const overlapping = overlappingPrefixes(files.map(({ prefix }) => prefix))
  const suspects = files.filter(({ prefix }) => overlapping.has(prefix)).slice(0, suspectsMax)
  const warnings: string[] = []
  for (const [i, file] of suspects.entries())
    for (const earlier of suspects.slice(0, i)) {
      if (warnings.length === overlapsMax) return warnings
      if (earlier.prefix.startsWith(file.prefix) || file.prefix.startsWith(earlier.prefix))
        warnings.push(`${label}: overlapping paths: ${file.text} with ${earlier.text}`)
    }
  return warnings
}

/** The prefixes that start another one, or start with one. Once sorted, those that start with a prefix follow it directly. */
function overlappingPrefixes(prefixes: readonly string[]): Set<string> {
  const overlapping = new Set<string>()
  let outer: string | undefined
  for (const prefix of [...prefixes].sort()) {
    if (outer !== undefined && prefix.startsWith(outer)) overlapping.add(outer).add(prefix)
    else outer = prefix
  }
  return overlapping
}
