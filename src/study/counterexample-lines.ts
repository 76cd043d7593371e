/** Formats the failing run of a model check or of a graded test as lines of text. */

import type { Counterexample } from './labs/grade.js'
import { explanationLines } from './user-actors/model/explain/lines.js'

export const counterexampleLines = ({ message, explanation }: Counterexample): string[] => [
  message,
  ...(explanation ? explanationLines(explanation) : []),
]
