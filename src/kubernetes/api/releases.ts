/** Turns the generated tables, which describe the default release, into those of another. */
import { defaultKubernetesVersion, type KubernetesVersion } from '../../base/kubernetes-version.js'
import { olderReleases } from './generated/releases.js'
import { newerRelease } from './newer-release.js'

/** Maps `SECTION KEY` to a table's line in the other release, or to '' if it has none. The key is the line's first word. */
type Changes = Readonly<Record<string, string>>

interface ReleaseChanges {
  /** Group-versions of other releases that this one lacks. */
  readonly missingApis: readonly string[]
  /** Optional group-versions that the release has, and Troupe cannot serve. */
  readonly unimplementedApis: readonly string[]
  /** Default group-versions that the tables lack. Their resources are in `resources`, and their types in `newTables`. */
  readonly newApis?: readonly string[]
  readonly newTables?: readonly string[]
  /** Replaces generated/group-versions.ts. */
  readonly groupVersions: string
  readonly types: Changes
  readonly resources: Changes
  readonly enums: Changes
  readonly columns: Changes
}

const releases: Partial<Record<KubernetesVersion, ReleaseChanges>> = { ...olderReleases, '1.37': newerRelease }

/** Returns undefined for the default release. */
export const changesIn = (version: KubernetesVersion = defaultKubernetesVersion): ReleaseChanges | undefined => releases[version]

/** A section starts at a line `# NAME`, or at the name of a package. One that gains lines is sorted by key. */
export function withChanges(table: string, changes: Changes | undefined): string {
  if (!changes) return table
  return table
    .split(/\n(?=# )/)
    .flatMap((section) => {
      const lines = section.split('\n')
      const [, name] = /^(?:# |(?=io\.k8s\.))(\S+)/.exec(section) ?? []
      return name === undefined ? changedLines(lines, '', changes) : [lines[0], ...changedLines(lines.slice(1), `${name} `, changes)]
    })
    .join('\n')
}

function changedLines(lines: readonly string[], prefix: string, changes: Changes): string[] {
  const byKey = new Map(lines.map((line) => [`${prefix}${/^[^ ;=\t]+/.exec(line)}`, line]))
  for (const [key, line] of Object.entries(changes)) if (key.startsWith(prefix)) byKey.set(key, line)
  const entries = [...byKey].filter(([, line]) => line !== '')
  if (byKey.size > lines.length) entries.sort(([a], [b]) => (a < b ? -1 : 1))
  return entries.map(([, line]) => line)
}
