/** Renders the table of recorded responses in test/bench/methods.md. */
import type { Verdict } from './judge.js'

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
