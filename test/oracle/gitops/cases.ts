/** Names and generates cases. A case depends only on its name, so that a printed one can be repeated. */
import { createHash } from 'node:crypto'
import { statSync } from 'node:fs'
import { createRandom } from '../../../src/base/random.js'
import { placeAt } from './hosting.js'
import type { Case, Tool } from './tool.js'
import { programPath } from './upstream.js'

const hashOf = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex')

/** Takes the changes in a random order, and repeats one only after all have been used. */
export function namesOf(seed: string, count: number, changes: readonly string[]): string[] {
  const order = createRandom(seed).shuffle(changes)
  return Array.from({ length: count }, (_, i) => `${seed}/${order[i % order.length]}/${Math.floor(i / order.length)}`)
}

export function caseNamed(tool: Tool, name: string, origin: string): Case {
  const [, change] = name.split('/')
  if (!tool.changes.includes(change)) throw new Error(`"${name}" is not SEED/CHANGE/NUMBER with one of ${tool.changes.join(', ')}`)
  const place = placeAt(origin, `c${hashOf(name).slice(0, 7)}`)
  return { name, ...place, ...tool.generate(change, place, createRandom(name)) }
}

/** Changes with the case's files and with the controllers' builds, but not with the server's port. */
export function digestOf(tool: Tool, name: string): string {
  const { base, next, charts } = caseNamed(tool, name, 'http://127.0.0.1')
  return hashOf([base, next, charts, tool.programs.map((program) => statSync(programPath(program)).size)]).slice(0, 32)
}
