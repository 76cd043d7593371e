import { formatPlan } from '../chaos/plan/plan.js'
import type { RunSpec } from './run.js'

/** Returns the command line that replays a run. */
export function replayLine(spec: RunSpec): string {
  const { seed, scenario, scenarioFile, strategy, schedule, plan, targets = [], mutants = [], skip = [] } = spec
  const words = ['troupe sim', `--seed ${quoted(seed)}`]
  if (scenarioFile !== undefined) words.push(`--scenario-file ${quoted(scenarioFile)}`)
  else if (scenario && scenario !== 'crashes') words.push(`--scenario ${scenario}`)
  if (strategy && strategy !== 'random' && (schedule === undefined || strategy === 'swarm' || strategy.startsWith('directed')))
    words.push(`--strategy ${strategy}`)
  if (schedule !== undefined) words.push(`--schedule '${schedule}'`)
  if (skip.length > 0) words.push(`--skip-faults ${skip.join(',')}`)
  if (targets.length > 0) words.push(`--target ${targets.map(quoted).join(' ')}`)
  if (plan) words.push(`--plan ${quoted(JSON.stringify(JSON.parse(formatPlan(plan))))}`)
  if (mutants.length > 0) words.push(`--mutant ${mutants.join(' ')}`)
  return words.join(' ')
}

function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
}
