import { posixShell, type Shell } from '../base/shell.js'
import type { RunSpec } from '../cluster/sim/run.js'
import { formatPlan } from '../faults/plan/plan.js'

/** Returns the command line that replays a run. */
export function replayLine(spec: RunSpec, { word, quote }: Shell = posixShell): string {
  const { seed, scenario, scenarioFile, strategy, schedule, plan, targets = [], mutants = [], skip = [] } = spec
  const words = ['troupe sim', `--seed ${word(seed)}`]
  if (scenarioFile !== undefined) words.push(`--scenario-file ${word(scenarioFile)}`)
  else if (scenario && scenario !== 'crashes') words.push(`--scenario ${scenario}`)
  if (strategy && strategy !== 'random' && (schedule === undefined || strategy === 'swarm' || strategy.startsWith('directed')))
    words.push(`--strategy ${word(strategy)}`)
  if (schedule !== undefined) words.push(`--schedule ${quote(schedule)}`)
  if (skip.length > 0) words.push(`--skip-faults ${word(skip.join(','))}`)
  if (targets.length > 0) words.push(`--target ${targets.map(word).join(' ')}`)
  if (plan) words.push(`--plan ${word(JSON.stringify(JSON.parse(formatPlan(plan))))}`)
  if (mutants.length > 0) words.push(`--mutant ${mutants.join(' ')}`)
  return words.join(' ')
}
