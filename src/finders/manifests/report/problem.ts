/** Turns a finding or note of a check of manifests into a problem of the report. */
import { clipped, linesHtml } from '../../../faults/verdicts/report/html.js'
import type { ReportProblem } from '../../../faults/verdicts/report/model.js'
import { count, some } from '../../../faults/verdicts/report/parts.js'
import type { Blocker, Explanation } from '../../../kubernetes/why/explanation.js'
import { blockerLines, explanationLines, formatExplanation } from '../../../kubernetes/why/format.js'
import type { ManifestFinding, StoryLine } from '../types.js'
import type { ReportedFinding } from './causes.js'
import { isOpen, nameOf, placeOf } from './findings.js'
import { clockTime } from './time-axis.js'

export interface ReplayOptions {
  /** Returns the command that reproduces a finding. By default, the report shows the finding's `replay` options as JSON. */
  readonly replayOf?: (finding: ManifestFinding) => string
  /** A remark to print below the replay command. */
  readonly replayHint?: string | undefined
}

/** The maximum lines of each part of a finding, which then takes at most 35 lines of text. */
const linesMax = { story: 10, blockers: 8, chain: 4, ids: 10, storyInHtml: 30 }

export function problemOf(finding: ReportedFinding, { replayOf, replayHint }: ReplayOptions, chart: () => string): ReportProblem {
  const { location, object, field, message, story, why, remedy, replay, applications, ids, accepted, seeds } = finding
  return {
    status: isOpen(finding) ? 'failed' : 'excused',
    headline: message,
    place: placeOf(location),
    brief: isOpen(finding) ? undefined : excuseOf(finding),
    testCase: { group: finding.rule, name: finding.id },
    blocks: [
      { title: 'Accepted', lines: accepted === undefined ? [] : [accepted.trim()] },
      { title: 'Also in', lines: finding.isInBase ? ['the base revision'] : [] },
      { title: 'Object', lines: [`${nameOf(object)}${field && `, ${field}`}`] },
      { title: 'In', lines: applications.length > 0 ? [applications.join(', ')] : [] },
      { title: 'Story', lines: storyLines(story), form: 'aligned', linesMax: linesMax.story, html: () => storyHtml(story) },
      { title: 'Why', lines: why && whyLines(why), form: 'aligned', linesMax: linesMax.blockers, html: why && (() => whyHtml(why)) },
      { title: 'Remedy', lines: [remedy] },
      { title: 'Seeds', lines: seeds.length > 0 ? [some(seeds)] : [], linesMax: 0 },
      {
        title: 'Replay',
        lines: [replayOf?.(finding) ?? JSON.stringify(replay), ...(replayHint ? [`(${replayHint})`] : [])],
        form: 'verbatim',
      },
      { title: 'Id', lines: ids, form: 'verbatim', linesMax: linesMax.ids },
      { title: 'Pods', html: chart },
    ],
  }
}

const excuseOf = ({ ids, accepted, message }: ReportedFinding): string =>
  accepted === undefined ? `Also in the base: ${some(ids)} (${message})` : `Accepted: ${some(ids)} (${accepted.trim()})`

function storyLines(story: readonly StoryLine[]): string[] {
  const times = story.map(({ atMs }) => `+${((atMs - (story[0]?.atMs ?? 0)) / 1000).toFixed(1)}s`)
  return story.map(({ text }, i) => `${times[i]?.padStart(times.at(-1)?.length ?? 0)}  ${text}`)
}

/** The chart refers to the numbers of this list. A long one keeps its start and its end. */
function storyHtml(story: readonly StoryLine[]): string {
  const items = story.map((line, i) => `<li value="${i + 1}"><span>${clockTime(line.atMs)}</span> ${clipped(line.text)}</li>`)
  const excess = items.length - linesMax.storyInHtml
  if (excess > 0) items.splice(linesMax.storyInHtml / 2, excess, `<li class="meta">Not shown: ${count(excess, 'line')}.</li>`)
  return items.length > 0 ? `<ol>${items.join('')}</ol>` : ''
}

/** The writer would be the check itself, which has only applied the user's files. */
const withoutWriters = (blockers: readonly Blocker[]): Blocker[] =>
  blockers.map(({ by: _, ...blocker }) => ({ ...blocker, blockers: withoutWriters(blocker.blockers) }))

/** Shows what blocks the object or, if nothing does, the last changes that led to its state. */
function whyLines(why: Explanation): string[] {
  const blockers = withoutWriters(why.blockers ?? [])
  if (blockers.length > 0) return blockerLines({ ...why, blockers }).map(({ depth, text }) => `${'  '.repeat(depth)}${text}`)
  const changes = explanationLines(why).slice(-linesMax.chain)
  return changes.map(({ who, what }) => (who ? `${who} ${what}` : `(${what})`))
}

const whyHtml = (why: Explanation): string => linesHtml(formatExplanation(why).trim().split('\n'), 'aligned')
