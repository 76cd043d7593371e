/** `npm run oracle -- gitops TOOL` compares the check of repositories with the real controllers. README.md has the options. */
import { mkdirSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { argo } from './argo/tool.js'
import { namesOf } from './cases.js'
import { agrees, compareCases, grades } from './compare.js'
import { flux } from './flux/tool.js'
import type { Tool } from './tool.js'
import { noPrograms } from './upstream.js'

const tools = new Map<string, Tool>([
  ['flux', flux],
  ['argo', argo],
])
const agreementMin = 0.95

function parseOptions(args: string[]) {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      seed: { type: 'string' },
      count: { type: 'string' },
      change: { type: 'string', multiple: true },
      case: { type: 'string', multiple: true },
      cache: { type: 'string' },
      out: { type: 'string' },
      'live-only': { type: 'boolean' },
    },
  })
  const tool = tools.get(String(positionals))
  if (!tool) throw new Error(`gitops needs one of ${[...tools.keys()].join(', ')}`)
  if (values.case && (values.seed || values.count || values.change)) throw new Error('--case cannot be combined with other selections')
  if (values['live-only'] && !values.cache) throw new Error('--live-only needs --cache')
  const changes = values.change?.flatMap((pattern) => changesMatching(tool, pattern)) ?? tool.changes
  const { seed = '1', count = String(changes.length) } = values
  if (!/^[1-9]\d*$/.test(count)) throw new Error(`--count must be a positive whole number, not "${count}"`)
  if (!/^\w+$/.test(seed)) throw new Error(`--seed must be letters and digits, not "${seed}"`)
  return { ...values, tool, names: values.case ?? namesOf(seed, Number(count), [...new Set(changes)]) }
}

function changesMatching({ changes }: Tool, pattern: string): string[] {
  const found = changes.filter((name) => new RegExp(`^(${pattern})$`).test(name))
  if (found.length === 0) throw new Error(`--change "${pattern}" matches none of ${changes.join(', ')}`)
  return found
}

/** Runs the comparison, and resolves with whether there is no false pass and enough cases agree. */
export async function compareGitOps(args: string[]): Promise<boolean> {
  const { tool, names, cache, out, 'live-only': isLiveOnly } = parseOptions(args)
  const missing = noPrograms(tool.programs)
  if (missing) throw new Error(missing)
  if (out) mkdirSync(out, { recursive: true })
  const onProgress = (line: string): void => console.error(line.replaceAll('\n', ' ').slice(0, 400))
  const comparisons = await compareCases(tool, names, { cache, out, isLiveOnly, onProgress })
  if (isLiveOnly) return true
  for (const { name, grade, detail } of comparisons.filter((one) => !agrees(one))) console.log(`${grade}: ${name}\n    ${detail}`)
  for (const grade of grades) console.log(`${grade.padEnd(14)} ${comparisons.filter((one) => one.grade === grade).length}`)
  const agreeing = comparisons.filter(agrees).length
  console.log(`${agreeing} of ${comparisons.length} agree, counting the unsupported ones`)
  return agreeing >= comparisons.length * agreementMin && !comparisons.some(({ grade }) => grade === 'false pass')
}
