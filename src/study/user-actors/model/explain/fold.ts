/** Fits a run on one screen. It shows the steps with the highest weights, and folds each stretch between them into one summary entry. */
import type { ExplainedSteps } from '../protocol.js'
import { changesBetween, changeText, keysText, listText, type ValueChange } from './changes.js'
import { countsOf, type Focus } from './focus.js'
import { entryLines } from './lines.js'
import type { Step } from './steps.js'

const linesMax = 38
const kindsMax = 4

export function entryOf({ number, text, changes, choice }: Step): ExplainedSteps {
  return { first: number, last: number, text, changes: listText(changes.map((change) => changeText(change, choice.actor))) }
}

/** How the values after these steps differ from those before them. */
export function netChanges(steps: readonly Step[], focus: Focus): ValueChange[] {
  const first = steps[0]
  const last = steps.at(-1)
  return first && last ? focus.sorted(focus.shown(changesBetween(first.before, last.after))) : []
}

function summaryOf(steps: readonly Step[], focus: Focus): ExplainedSteps {
  const first = steps[0] as Step
  const last = steps.at(-1) as Step
  if (first === last) return entryOf(first)
  const faults = steps.filter(({ isFault }) => isFault).length
  const kinds = [...countsOf(steps.map(({ kind }) => kind))].sort((a, b) => b[1] - a[1]).map(([kind, count]) => `${count} × ${kind}`)
  const list = `${kinds.slice(0, kindsMax).join(', ')}${kinds.length > kindsMax ? ', …' : ''}`
  const { effect, changes } = effectOf(steps, focus)
  return { first: first.number, last: last.number, text: `(${list}${faults > 0 ? `; ${faults} with a fault` : ''})${effect}`, changes }
}

/** Describes the net effect of some steps. Ticks, such as heartbeat counters, are listed by name without their values. */
function effectOf(steps: readonly Step[], focus: Focus): { readonly effect: string; readonly changes: string } {
  const net = netChanges(steps, focus)
  const ticks = [...new Set(net.filter((change) => focus.isTick(change)).map((change) => keysText([focus.nameOf(change)])))]
  const changes = listText(net.filter((change) => !focus.isTick(change)).map((change) => changeText(change)))
  if (ticks.length > 0) return { effect: ` update ${listText(ticks)}`, changes }
  if (changes) return { effect: '', changes }
  return { effect: steps.some((step) => step.changes.length > 0) ? ' undo their own changes' : ' change no value', changes }
}

function entriesOf(steps: readonly Step[], shown: ReadonlySet<Step>, focus: Focus): ExplainedSteps[] {
  const stretches: Step[][] = []
  for (const step of steps) {
    const open = stretches.at(-1)
    if (open && !shown.has(step) && !shown.has(open[0] as Step)) open.push(step)
    else stretches.push([step])
  }
  return stretches.map((stretch) => summaryOf(stretch, focus))
}

/** Shows as many steps as fit, by descending weight. A step of weight 0 is always folded. Among equal weights, later steps win. */
export function fold(steps: readonly Step[], weightOf: (step: Step) => number, focus: Focus): ExplainedSteps[] {
  const ranked = steps.filter((step) => weightOf(step) > 0).sort((a, b) => weightOf(b) - weightOf(a) || b.number - a.number)
  for (let count = Math.min(ranked.length, linesMax); ; count--) {
    const entries = entriesOf(steps, new Set(ranked.slice(0, count)), focus)
    if (entries.flatMap(entryLines).length <= linesMax) return entries
  }
}
