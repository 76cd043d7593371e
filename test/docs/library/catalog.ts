/** Finds every type that an export leads to, and gives it a page and a title. */
import ts from 'typescript'
import { entryPoints, proseOf } from './declarations.js'
import { type Definition, describeType, describeValue, type Member, typesNamedBy } from './definitions.js'
import { type Page, pages } from './pages.js'

const faults = 'The [fault reference](../faults.md) lists the fields of each type of fault.'
const flags = 'The flags of a Kubernetes component. The [flag reference](../flags.md) lists their names and values.'
/** Types whose fields another generated page lists. */
const listedElsewhere: Readonly<Record<string, string>> = {
  Fault: faults,
  FaultInput: faults,
  KubeApiServerArguments: flags,
  KubeControllerManagerArguments: flags,
  KubeSchedulerArguments: flags,
  KubeletArguments: flags,
  KubeProxyArguments: flags,
}

/** An exported function, class or constant. A function has one member for each overload. */
export interface Value {
  readonly members: readonly Member[]
  readonly exportedBy: readonly string[]
}

export interface NamedType extends Definition {
  readonly symbol: ts.Symbol
  readonly name: string
  readonly prose: string
  /** The entry points that export it. */
  readonly exportedBy: readonly string[]
  /** The first entry point that exports it, or else the first that leads to it. */
  readonly entry: string
}

const exportersOf = (symbol: ts.Symbol) => entryPoints.filter(({ exports }) => exports.has(symbol))

/** A test runner calls a default export, so its signature is left out. */
function describeExport(symbol: ts.Symbol, name: string): Value {
  const members =
    name === 'default'
      ? [{ name: 'export default', isCall: true, type: { parts: [], objects: [] }, prose: proseOf(symbol), nested: [] }]
      : describeValue(symbol, name)
  return { members, exportedBy: exportersOf(symbol).map((entry) => entry.name) }
}

export const values: readonly Value[] = [...new Map(entryPoints.flatMap(({ exports }) => [...exports]))]
  .filter(([symbol]) => entryPoints.some((entry) => entry.values.includes(symbol)))
  .map(([symbol, name]) => describeExport(symbol, name))

export const types = new Map<ts.Symbol, NamedType>()

function addType(symbol: ts.Symbol, reachedFrom: string): void {
  if (types.has(symbol)) return
  const exporters = exportersOf(symbol)
  const entry = exporters[0]?.name ?? reachedFrom
  const name = exporters[0]?.exports.get(symbol) ?? symbol.name
  const substitute = entry === 'troupe' ? listedElsewhere[name] : undefined
  const definition = substitute ? { members: [] } : describeType(symbol)
  const prose = substitute ?? proseOf(symbol)
  types.set(symbol, { ...definition, symbol, name, prose, entry, exportedBy: exporters.map((one) => one.name) })
  for (const named of typesNamedBy(definition)) addType(named, entry)
}

for (const { name: entry, exports } of entryPoints) {
  for (const value of values) if (value.exportedBy.includes(entry)) for (const symbol of typesNamedBy(value)) addType(symbol, entry)
  for (const [symbol, name] of exports) if (symbol.flags & ts.SymbolFlags.Type && name !== 'default') addType(symbol, entry)
}

/** Finds what pages.ts names. A name can match one item in each of the page's entry points. */
function lookUp<T>(page: Page, names: readonly string[], matching: (name: string) => T[]): T[] {
  return names.flatMap((name) => {
    const found = matching(name)
    if (found.length === 0) throw new Error(`test/docs/library/pages.ts lists ${name} for ${page.file}, but its entry points lack it`)
    return found
  })
}

const isIn = ({ entries }: Page, names: readonly string[]): boolean => names.some((name) => entries.includes(name))

export const valuesOn = (page: Page): Value[] =>
  lookUp(page, page.values, (name) => values.filter(({ members, exportedBy }) => members[0].name === name && isIn(page, exportedBy)))

export const mainTypesOn = (page: Page): NamedType[] =>
  lookUp(page, page.types, (name) =>
    [...types.values()].filter((type) => type.name === name && isIn(page, [type.entry, ...type.exportedBy])),
  )

/** A breadth-first search from all pages at once. Of two pages at the same distance from a type, the earlier one gets it. */
function placeTypes(): Map<NamedType, Page> {
  const placed = new Map<NamedType, Page>(pages.flatMap((page) => mainTypesOn(page).map((type) => [type, page])))
  const queue = pages.flatMap((page) => [...valuesOn(page), ...mainTypesOn(page)].map((definition) => ({ definition, page })))
  for (const { definition, page } of queue) {
    for (const type of typesNamedBy(definition).map((symbol) => types.get(symbol))) {
      if (placed.has(type)) continue
      placed.set(type, page)
      queue.push({ definition: type, page })
    }
  }
  const unplaced = [
    ...values.filter((value) => !queue.some(({ definition }) => definition === value)).map(({ members }) => members[0].name),
    ...[...types.values()].filter((type) => !placed.has(type)).map(({ name }) => name),
  ]
  if (unplaced.length > 0) throw new Error(`Add these to a page in test/docs/library/pages.ts: ${unplaced.join(', ')}`)
  return placed
}

const placed = placeTypes()
export const pageOf = (type: NamedType): Page => placed.get(type)
export const typesOn = (page: Page): NamedType[] => [...types.values()].filter((type) => pageOf(type) === page)
