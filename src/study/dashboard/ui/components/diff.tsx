import { structuredPatch } from 'diff'
import { useMemo } from 'preact/hooks'
import { Empty } from './basics.js'

export function Diff({ before, after }: { before: string; after: string }) {
  const patch = useMemo(() => structuredPatch('', '', before, after, '', '', { context: 5, timeout: 2_000 }), [before, after])
  if (!patch) return <Empty title="The difference is too large to show" />
  if (patch.hunks.length === 0) return <Empty title="No changes" />
  return (
    <figure class="diff scroll mono" aria-label="Difference">
      {patch.hunks.map(({ oldStart, lines }) => (
        <div key={oldStart}>
          <div class="hunk muted">Line {oldStart}</div>
          {lines.map((line) =>
            line[0] === '+' ? <ins class="ok">{line}</ins> : line[0] === '-' ? <del class="bad">{line}</del> : <div>{line}</div>,
          )}
        </div>
      ))}
    </figure>
  )
}
