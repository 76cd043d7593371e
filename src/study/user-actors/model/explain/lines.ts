/** An explanation as lines of text. */
import type { ExplainedSteps, Explanation } from '../protocol.js'

const widthMax = 140
const indent = ' '.repeat(6)

export const foldText = ({ first, last, text }: ExplainedSteps): string => `Steps ${first} to ${last} ${text}`

export function entryLines(entry: ExplainedSteps): string[] {
  const { first, last, text, changes } = entry
  const line = first === last ? `${String(first).padStart(4)}. ${text}` : `   …  ${foldText(entry)}`
  if (!changes) return [line]
  return line.length + changes.length < widthMax ? [`${line}  ⇒ ${changes}`] : [line, `${indent}⇒ ${changes}`]
}

/** What a reader should know after the step with this number. */
export function remarksAfter(step: number, { turningPoint, cycle }: Explanation): string[] {
  return [
    ...(turningPoint?.step === step
      ? [`^ The point of no return: all ${turningPoint.continuations} runs that were tried from here, without further faults, failed.`]
      : []),
    ...(cycle?.first === step + 1 ? ['The cycle begins:'] : []),
    ...(cycle?.last === step ? [cycle.text] : []),
  ]
}

export function explanationLines(explanation: Explanation): string[] {
  const { start, steps, valuesTitle, values } = explanation
  return [
    ...(start ? [indent + start] : []),
    ...steps.flatMap((entry) => [...entryLines(entry), ...remarksAfter(entry.last, explanation).map((remark) => indent + remark)]),
    ...(values.length > 0 ? [`${valuesTitle}:`, ...values.map((line) => `  ${line}`)] : []),
  ]
}
