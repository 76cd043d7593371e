/** The logs, Events and pods of a failure in an HTML report. */
import { CodedError, messageOf } from '../../../base/errors.js'
import type { ContainerLog, Diagnostics } from '../diagnostics/types.js'
import { page } from './page.js'
import { text } from './parts.js'

export const logTitle = ({ pod, container, startedAt, exitCode }: ContainerLog): string =>
  `Log of ${pod}, container ${container}${startedAt ? `, from ${startedAt}` : ''}${exitCode === undefined ? '' : `, exit code ${exitCode}`}`

/** Returns the HTML id of a log. `prefix` keeps the ids of several failures on one page distinct. */
export const logAnchor = (index: number, prefix = ''): string => `${prefix}log-${index + 1}`

function partsOf({ pods, events, logs }: Diagnostics, prefix: string): { id: string; title: string; lines: readonly string[] }[] {
  return [
    { id: `${prefix}pods`, title: 'Pods', lines: pods },
    { id: `${prefix}events`, title: 'Events', lines: events },
    ...logs.map((log, i) => ({ id: logAnchor(i, prefix), title: logTitle(log), lines: log.lines })),
  ].filter(({ lines }) => lines.length > 0)
}

/** Returns links to the pods, the Events and the first log, to be shown at the end of a timeline. */
export function diagnosticsLinks(diagnostics: Diagnostics | undefined, prefix = ''): string {
  const parts = diagnostics ? partsOf({ ...diagnostics, logs: [] }, prefix) : []
  const links = [...parts, ...(diagnostics?.logs.length ? [{ id: logAnchor(0, prefix), title: 'Logs' }] : [])]
  return links.length > 0 ? `<p>${links.map(({ id, title }) => `<a href="#${id}">${title}</a>`).join(' · ')}</p>` : ''
}

/** Renders each part in a closed <details>. The id is on the content, so that a browser opens the element when it follows a link. */
export function diagnosticsHtml(diagnostics: Diagnostics | undefined, prefix = ''): string {
  if (!diagnostics) return ''
  const parts = partsOf(diagnostics, prefix).map(
    ({ id, title, lines }) =>
      `<details class="inline"><summary>${text(title)}</summary><pre id="${id}">${text(lines.join('\n'))}</pre></details>`,
  )
  return [...parts, ...diagnostics.gaps.map((gap) => `<p class="meta">${text(gap)}.</p>`)].join('\n')
}

/** Returns the HTML report of a set-up error that has `details.diagnostics`, or undefined for any other error. */
export function failedStartHtml(error: unknown): string | undefined {
  const { diagnostics }: { diagnostics?: Diagnostics } = Object(error instanceof CodedError && error.details)
  const title = 'The set-up did not finish'
  return diagnostics && page(title, `<h1>${title}</h1><pre>${text(messageOf(error))}</pre>${diagnosticsHtml(diagnostics)}`)
}
