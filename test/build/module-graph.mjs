/** Reads the imports and exports of the ES modules in dist/. */
import { readFileSync } from 'node:fs'
import { parse } from 'acorn'
import { simple } from 'acorn-walk'
import { dirname, join } from './project.mjs'

export const parseModule = (code) => parse(code, { ecmaVersion: 'latest', sourceType: 'module' })

/** False for packages and for CommonJS files. */
export const isOwnModule = (target) => /^dist\/.*\.m?js$/.test(target)

function importedName({ type, imported, local }) {
  if (type === 'ImportNamespaceSpecifier') return '*'
  return type === 'ImportDefaultSpecifier' ? 'default' : (imported ?? local).name
}

/**
 * An import's `target` is a file or a package, and its `names` have '*' for the whole module. `syntax` has the start and end of
 * everything that only an ES module may contain.
 */
function readModule(file) {
  const code = readFileSync(file, 'utf8')
  const tree = parseModule(code)
  const [imports, exports, syntax] = [[], [], []]
  const addImport = ({ value }, names, isDynamic) =>
    imports.push({ target: value.startsWith('.') ? join(dirname(file), value) : value, names, isDynamic })
  for (const { type, start, end, source, specifiers, declaration } of tree.body) {
    if (!/^(Import|Export)/.test(type)) continue
    if (!specifiers || declaration) throw new Error(`${file} must list its exports by name: ${code.slice(start, end).split('\n')[0]}`)
    syntax.push([start, end])
    if (source) addImport(source, specifiers.map(importedName), false)
    if (type === 'ExportNamedDeclaration') exports.push(...specifiers.map(({ exported }) => exported.name))
  }
  if (/\bimport[.(]/.test(code))
    simple(tree, {
      MetaProperty({ meta }) {
        if (meta.name === 'import') syntax.push([meta.start, meta.end])
      },
      ImportExpression({ start, source }) {
        syntax.push([start, start + 'import'.length])
        if (source.type === 'Literal') addImport(source, ['*'], true)
        else if (/^["`]\./.test(code.slice(source.start, source.end)))
          throw new Error(`${file} has a computed relative import, which the build cannot follow`)
      },
    })
  return { imports, exports, syntax: syntax.sort(([a], [b]) => a - b) }
}

/** The modules that the roots reach, by file. */
export function readGraph(roots, { followsDynamic }) {
  const graph = new Map()
  const files = new Set(roots)
  for (const file of files) {
    graph.set(file, readModule(file))
    for (const { target, isDynamic } of graph.get(file).imports)
      if (isOwnModule(target) && (followsDynamic || !isDynamic)) files.add(target)
  }
  return graph
}

/** The names that these imports take from each target. */
export function namesByTarget(imports) {
  const byTarget = new Map()
  for (const { target, names } of imports) byTarget.set(target, new Set([...(byTarget.get(target) ?? []), ...names]))
  return byTarget
}
