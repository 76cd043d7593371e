/** The messages of an interactive session (session.ts), as the dashboard's Study view uses them. All values are JSON. */

import type { WireError } from '../base/errors.js'
import type { RunEnd } from '../cluster/sim/tally.js'
import type { Visibility } from '../kernel/trace/focus.js'

export interface Catalog {
  readonly lessons: readonly { readonly name: string; readonly title: string; readonly bug: string; readonly repair: string }[]
  readonly scenarios: readonly { readonly name: string; readonly description: string }[]
}

/** A lesson, or else a built-in scenario. */
export interface RunChoice {
  readonly lesson?: string | undefined
  readonly fixed?: boolean | undefined
  readonly scenario?: string | undefined
  readonly seed?: string | undefined
}

export type StudyCommand =
  /** Runs to the first fault or violation. A lesson runs past its faults. */
  | ({ readonly type: 'open' } & RunChoice)
  /** 'step', 'back' and 'restart' stop only at events that the reader can see. */
  | ({ readonly type: 'step' | 'back' | 'restart' | 'incident' | 'end' } & Visibility)
  | { readonly type: 'choose'; readonly number: number }
  | { readonly type: 'fork' }
  | { readonly type: 'switch'; readonly branch: string }

export interface Position {
  /** Counts the runs opened in this session. */
  readonly run: number
  readonly events: number
  /** Virtual milliseconds. */
  readonly at: number
  /** The command that replays this run. */
  readonly replay: string
  readonly over?: RunEnd | undefined
  readonly next: readonly { readonly number: number; readonly type: string; readonly at: number; readonly text: string }[]
  readonly branch: string
  readonly branches: readonly string[]
  /** The trace is the first `kept` records of the previous position's, followed by `added`. */
  readonly kept: number
  /** A PackedTrace as JSON text, which costs the thread that relays it almost nothing. */
  readonly added: string
}

/** The catalog comes first. Each command then gets one position or one error, and the session survives the error. */
export type StudyReply = { readonly catalogue: Catalog } | { readonly position: Position } | { readonly error: WireError }
