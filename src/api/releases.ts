/** Turns the generated tables, which describe the newest release, into those of an older one. */
import { defaultKubernetesVersion, type KubernetesVersion } from '../base/kubernetes-version.js'
import { olderReleases } from './generated/releases.js'

/** Maps `SECTION KEY` to a table's line in the older release, or to '' if it has none. The key is the line's first word. */
type Changes = Readonly<Record<string, string>>

interface OlderRelease {
  /** Optional group-versions that only later releases have. */
  readonly missingApis: readonly string[]
  /** Optional group-versions that the release has, and the newest does not. Troupe cannot serve them. */
  readonly unimplementedApis: readonly string[]
  /** Replaces generated/group-versions.ts. */
  readonly groupVersions: string
  readonly types: Changes
  readonly resources: Changes
  readonly enums: Changes
  readonly columns: Changes
}

const releases: Partial<Record<KubernetesVersion, OlderRelease>> = olderReleases

/** Returns undefined for the newest release. */
export const olderRelease = (version: KubernetesVersion = defaultKubernetesVersion): OlderRelease | undefined => releases[version]

/** A section starts at a line `# NAME`, or at the name of a package. */
export function withChanges(table: string, changes: Changes | undefined): string {
  if (!changes) return table
  let section = ''
  const lines = table.split('\n').map((line) => {
    const [, heading] = /^(?:# |(?=io\.k8s\.))(\S+)/.exec(line) ?? []
    if (heading === undefined) return changes[`${section} ${/^[^ ;=\t]+/.exec(line)}`.trim()] ?? line
    section = heading
    return line
  })
  return lines.filter((line) => line !== '').join('\n')
}
