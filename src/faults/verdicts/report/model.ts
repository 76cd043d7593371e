/**
 * The report of any bug finder. Each turns its result into a Report, from which text.ts, html.ts, junit.ts and json.ts write. All texts
 * are plain and may quote the user's input: the writers escape them.
 */
import type { Outcome } from '../../../base/obligations.js'
import type { TestCase } from './junit-suite.js'

/** A titled part of a problem or of a report. One with neither lines nor HTML is left out. */
export interface Block {
  readonly title: string
  readonly lines?: readonly string[] | undefined
  /** 'aligned' lines have columns or indentation. A 'verbatim' line is for copying, so it is never wrapped or cut. Default: sentences. */
  readonly form?: 'aligned' | 'verbatim'
  /** The text shows at most this many lines, unless it is verbose. 0 leaves the block out. Default: all. */
  readonly linesMax?: number
  /** Replaces the lines in the HTML report. It must escape what it quotes. */
  readonly html?: (() => string) | undefined
}

export interface ReportProblem {
  /**
   * - failed: it fails the run.
   * - unconfirmed: it was seen, and prevents a pass. It is shown as fully as a failure.
   * - excused: it is accepted, too mild, or in the base revision too. The text shows only its headline, unless it is verbose.
   * - note: an expected consequence. The text shows only its headline, unless it is verbose.
   */
  readonly status: 'failed' | 'unconfirmed' | 'excused' | 'note'
  /** What went wrong, in the user's terms, such as '16 of 468 acknowledged writes were lost'. */
  readonly headline: string
  /** Where to repair it, such as 'web.yaml:13'. */
  readonly place?: string | undefined
  /** Stands for an excused problem where it is not shown in full, such as 'Accepted: its id (the reason)'. Default: the headline. */
  readonly brief?: string | undefined
  /** In this order: the fewest steps that cause it, the evidence, any remedy, and the command that replays it. */
  readonly blocks: readonly Block[]
  /** Its own case in JUnit XML. Without one, it is part of the verdict's case. */
  readonly testCase?: Pick<TestCase, 'group' | 'name'> | undefined
}

export interface Report {
  /** The title of the page and the name of the JUnit suite, such as 'troupe check'. */
  readonly title: string
  readonly outcome: Outcome | 'aborted'
  /** How much was tested and found, in a few words, such as '0 findings; 3 workloads on 3 nodes, 2 seeds'. */
  readonly summary: string
  readonly problems: readonly ReportProblem[]
  /** What prevents a pass, apart from the problems. Each is always shown. */
  readonly reasons: readonly string[]
  /** What was checked, and what was not. Put first what is particular to this input, because the text shows only the first few. */
  readonly checked: readonly string[]
  readonly notChecked: readonly string[]
  /** Further parts. In HTML, those with the same title share a heading. Give `linesMax: 0` to whatever a reader needs neither to understand the outcome nor to act. */
  readonly sections?: readonly Block[]
  /** Such as 'Troupe 0.5.0', from producerOf(). */
  readonly producer: string
  /** For JUnit XML: the group of the verdict's case, further cases such as one for each step, and the times. */
  readonly junit?: {
    readonly group?: string
    readonly cases?: readonly TestCase[]
    readonly durationMs?: number | undefined
    readonly startedAt?: number | undefined
  }
  /** The CSS that the blocks' own HTML needs. */
  readonly style?: string
}

export const isOpenProblem = ({ status }: ReportProblem): boolean => status === 'failed' || status === 'unconfirmed'

/** The first thing that a reader must know, if the run did not pass. */
export const leadOf = ({ problems, reasons }: Report): string | undefined => problems.find(isOpenProblem)?.headline ?? reasons[0]
