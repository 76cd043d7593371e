/** Which test files belong to which tier. A file is named by its path under test/, without `.test.ts`. */
import { readdirSync } from 'node:fs'

/** Path prefixes of the full tier: files that are slow or need more than Node. They start in this order, so the longest come first. */
const full = ['sim/mutants', 'conformance/', 'package/', 'docs/', 'hunt/planted', 'hunt/operator']

export function selectFiles(root: string, tier: string, prefixes: readonly string[]): string[] {
  if (tier !== 'quick' && tier !== 'full') throw new Error(`Unknown tier "${tier}": use quick or full`)
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.js'))
    .map((file) => file.slice(0, -'.test.js'.length).replaceAll('\\', '/'))
    .sort()
  const startingWith = (prefix: string): string[] => {
    const found = files.filter((file) => file.startsWith(prefix.replace(/^test\/|\.test\.ts$/g, '')))
    if (found.length === 0) throw new Error(`No test file starts with "${prefix}"`)
    return found
  }
  if (prefixes.length > 0) return [...new Set(prefixes.flatMap(startingWith))]
  const slow = new Set(full.flatMap(startingWith))
  return tier === 'full' ? [...slow] : files.filter((file) => !slow.has(file))
}
