/** What the page and the lesson worker send each other. The page sends one request at a time. */

import type { TestResult } from '../../labs/grade.js'
import type { ModelRun } from '../../user-actors/model/protocol.js'
import type { LabOutline } from '../protocol.js'

export interface Position {
  readonly seed: string
  readonly schedule: string
  /** Runs on to the verdict. */
  readonly complete?: boolean
  /** Skips steps that the code does not offer. */
  readonly lenient?: boolean
}

/** One test of a lab, whose solution the code is. */
export interface TestChoice {
  readonly lab: LabOutline
  readonly index: number
}

export type Request = { readonly code: string; readonly test?: TestChoice | undefined } & (
  | { readonly type: 'play'; readonly position: Position }
  | { readonly type: 'check'; readonly schedules: readonly string[] }
)

export interface Results {
  readonly play: ModelRun
  readonly check: TestResult
}

export type Response =
  | { readonly type: 'result'; readonly result: Results[keyof Results] }
  // The page takes the lack of these for an endless loop.
  | { readonly type: 'progress'; readonly runs: number }
  | { readonly type: 'error'; readonly message: string }
