/** The frame of an HTML report, and its lists. */
import { text } from './parts.js'
import { style } from './style.js'

export function page(title: string, body: string, moreStyle = ''): string {
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>${text(title)}</title><style>${style}${moreStyle}</style></head><body><main>
${body}
</main></body></html>
`
}

/** Further reasons are collapsed. */
const reasonsShown = 5

export function reasonList(reasons: readonly string[], kind = 'reasons'): string {
  const list = (some: readonly string[]) => `<ul class="${kind}">${some.map((reason) => `<li>${text(reason)}</li>`).join('')}</ul>`
  if (reasons.length === 0) return ''
  const rest = reasons.slice(reasonsShown)
  return rest.length === 0
    ? list(reasons)
    : `${list(reasons.slice(0, reasonsShown))}<details class="inline"><summary>and ${rest.length} more</summary>${list(rest)}</details>`
}
