/** Renders docs/reference/golden.md. */
import type { Verdict } from './judge.js'

const head = `# Responses compared with kube-apiserver

About 3,500 requests were recorded with the responses of kube-apiserver 1.26.5: creates and updates of every kind with one invalid
field, patches, server-side apply, Tables and common client errors. \`test/apiserver/golden.test.ts\` replays them against Troupe and
generates this page. It compares the status code, reason, causes, first line of the message and, where recorded, the object.

Troupe serves 1.36, so each response is in one of four groups:

- **Identical** to the recording.
- **Adjusted**: it matches after applying a known change of wording, or excluding a field that changed since 1.26.
- **Unchecked**: the validation rule changed since 1.26, so the expected response is unknown. The test only requires a status below 500.
- **Wrong**: any other difference. It fails the test.

\`test/apiserver/golden/differences.ts\` lists each upstream change.
`

const groups = ['Identical', 'Adjusted', 'Unchecked', 'Wrong']

function groupOf({ differs, unchecked, wrong }: Verdict): string {
  if (wrong !== undefined) return 'Wrong'
  if (unchecked) return 'Unchecked'
  return differs.length === 0 ? 'Identical' : 'Adjusted'
}

const inGroup = (verdicts: readonly Verdict[], group: string): Verdict[] => verdicts.filter((verdict) => groupOf(verdict) === group)

export function report(verdicts: readonly Verdict[]): string {
  const areas = groupsBy(verdicts, ({ row }) => [row.id.split('/')[0] ?? ''])
  return `${[
    head,
    `| Area | Requests | ${groups.join(' | ')} |`,
    '|---|---|---|---|---|---|',
    ...[...areas, ['all', verdicts] as const].map(
      ([area, list]) => `| ${area} | ${list.length} | ${groups.map((group) => inGroup(list, group).length).join(' | ')} |`,
    ),
  ].join('\n')}\n`
}

function groupsBy(verdicts: readonly Verdict[], keysOf: (verdict: Verdict) => readonly string[]): Map<string, Verdict[]> {
  const groups = new Map<string, Verdict[]>()
  for (const verdict of verdicts) for (const key of new Set(keysOf(verdict))) groups.set(key, [...(groups.get(key) ?? []), verdict])
  return groups
}
