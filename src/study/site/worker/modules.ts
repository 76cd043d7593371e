/** Loads a lesson's source text as an ES module. Its imports are pointed at the modules that this worker contains. */
import { type ImportDeclaration, type Literal, type Node, parse } from 'acorn'
import { simple } from 'acorn-walk'
import assert from 'assert/'
import { CodedError } from '../../../base/errors.js'
import { withDeadline } from '../../labs/deadline.js'
import { runWithEchoes } from '../../labs/echoes.js'
import * as lab from '../../labs/lab.js'
import { runWithOldCopies } from '../../labs/old-copies.js'
import { runWithRareCrashes } from '../../labs/rare-crashes.js'
import { withShortTimeouts } from '../../labs/short-timeouts.js'
import { steer } from '../../labs/steer.js'
import { runWithStragglers } from '../../labs/stragglers.js'
import { defineSystem, reloadableSystem, supervisor, worker } from '../../user-actors/definition.js'
import type { SystemDefinition } from '../../user-actors/types.js'

const modules = new Map<string, object>([
  ['troupe/actors', { CodedError, defineSystem, supervisor, worker }],
  [
    'troupe/labs',
    { ...lab, runWithEchoes, runWithOldCopies, runWithRareCrashes, runWithStragglers, steer, withDeadline, withShortTimeouts },
  ],
  ['node:assert', { ...assert, default: assert }],
  ['node:assert/strict', { ...assert.strict, default: assert.strict }],
])
Object.defineProperty(globalThis, Symbol.for('troupe.modules'), { value: modules })

const fileName = 'lesson.mjs'
const urlOf = (code: string): string => `data:text/javascript,${encodeURIComponent(code).replaceAll("'", '%27')}`
const refusal = ({ loc }: Node, message: string) => new CodedError('InvalidOption', `Line ${loc?.start.line}: ${message}`)

/** The address of a module that exports the members of one of `modules`. */
function addressOf(source: Literal, specifiers: ImportDeclaration['specifiers']): string {
  const name = String(source.value).replace(/^assert/, 'node:assert')
  const members = modules.get(name)
  if (!members) throw refusal(source, `cannot import ${source.raw} in the browser. A lesson can import ${[...modules.keys()].join(', ')}.`)
  const names = Object.keys(members)
  for (const specifier of specifiers) {
    if (specifier.type === 'ImportNamespaceSpecifier') continue
    const { imported } = specifier.type === 'ImportSpecifier' ? specifier : { imported: undefined }
    const member = imported ? String(imported.type === 'Identifier' ? imported.name : imported.value) : 'default'
    if (!names.includes(member)) throw refusal(specifier, `${source.raw} has no "${member}" in the browser. It has ${names.join(', ')}.`)
  }
  const exports = names.map((member, i) => `const m${i} = members.${member}; export { m${i} as ${member} };`)
  return urlOf(`const members = globalThis[Symbol.for('troupe.modules')].get('${name}'); ${exports.join(' ')}`)
}

function parseModule(code: string): Node {
  try {
    return parse(code, { ecmaVersion: 'latest', sourceType: 'module', locations: true })
  } catch (error) {
    throw new CodedError('InvalidOption', String(error).replace(/^(.*) \((\d+):\d+\)$/s, 'Line $2: $1'))
  }
}

/** Line numbers do not change. */
function linked(code: string): string {
  const imports: { source: Literal; address: string }[] = []
  const add = (source: Literal, specifiers: ImportDeclaration['specifiers'] = []) =>
    void imports.push({ source, address: addressOf(source, specifiers) })
  simple(parseModule(code), {
    ImportDeclaration: ({ source, specifiers }) => add(source, specifiers),
    ExportAllDeclaration: ({ source }) => add(source),
    ExportNamedDeclaration: ({ source }) => void (source && add(source)),
    ImportExpression(node) {
      throw refusal(node, 'import() is not available in the browser. Use an import declaration.')
    },
  })
  return imports.reduceRight((text, { source, address }) => `${text.slice(0, source.start)}'${address}'${text.slice(source.end)}`, code)
}

let copies = 0

/** Each call evaluates the module again. */
export const loadModule = async (code: string, name = fileName): Promise<Readonly<Record<string, unknown>>> =>
  import(urlOf(`${linked(code)}\n// Copy ${copies++}\n//# sourceURL=${name}`))

export async function loadSystem(code: string): Promise<SystemDefinition> {
  const load = () => loadModule(code)
  const system = reloadableSystem(await load(), load)
  if (!system) throw new CodedError('InvalidOption', 'The default export must be made by defineSystem().')
  return system
}

/** An error's message, with the line of the lesson that threw it. */
export function describeError(error: unknown): string {
  const line = error instanceof Error ? new RegExp(`${fileName}:(\\d+)`).exec(error.stack ?? '')?.[1] : undefined
  return `${line ? `Line ${line}: ` : ''}${error instanceof CodedError ? error.message : String(error)}`
}
