/** Finds the files that are opened or started by path, which no import leads to. */
import { existsSync, readFileSync } from 'node:fs'
import { ancestor } from 'acorn-walk'
import { parseModule } from './module-graph.mjs'
import { dirname, entryPoints, join, manifest, outputOf, sources } from './project.mjs'
import { realTimeSource } from './real-time.mjs'

/** The paths in a module's `new URL(path, import.meta.url)`. Of a computed path, only the folder is known. */
export function pathsIn(file, code) {
  if (!code.includes('import.meta')) return []
  const paths = []
  const textOf = ({ start, end }) => code.slice(start, end)
  const refuse = (node) => {
    throw new Error(`The build cannot tell which file ${textOf(node)} in ${file} needs. Write new URL('./name.js', import.meta.url).`)
  }
  ancestor(parseModule(code), {
    MetaProperty({ meta }, _, ancestors) {
      if (meta.name !== 'import') return
      const [user, member] = ancestors.slice(-3)
      if (textOf(member) !== 'import.meta.url') refuse(member)
      if (user.type === 'CallExpression') refuse(user)
      if (user.type !== 'NewExpression') return
      const [{ value, quasis }] = user.arguments
      if (value) return void paths.push(join(dirname(file), value))
      if (!quasis) refuse(user)
      const folder = join(dirname(file), quasis[0].value.cooked.replace(/[^/]*$/, ''))
      // A package keeps all bundles, but only the modules that are named.
      if (folder.startsWith('dist/') && !quasis.at(-1).value.cooked.endsWith('.cjs')) refuse(user)
      paths.push(folder)
    },
  })
  return paths
}

/** Each `path` that the file `from` names. Call it before the modules are merged. */
export function readPathReferences() {
  const modules = sources.filter((source) => !source.startsWith('test/')).map((source) => outputOf(source))
  const containerfile = 'src/cli/container/Containerfile'
  const named = [
    ...modules.map((file) => [file, pathsIn(file, readFileSync(file, 'utf8'))]),
    [containerfile, readFileSync(containerfile, 'utf8').match(/dist\/[\w/-]+\.js/g)],
    ['package.json', [...Object.values(manifest.bin), ...entryPoints.map(({ source }) => outputOf(source))]],
    ['commonjs-loader.cjs', ['dist/src/base/platform/guard-unbundled.js']],
    ['A bundled dependency', [outputOf(realTimeSource)]],
    ["An earlier release's envtest folder", ['dist/src/cli/envtest/main.js']],
  ]
  return named.flatMap(([from, paths]) => paths.map((path) => ({ from, path })))
}

export function assertPresent(references) {
  const missing = references.filter(({ path }) => !existsSync(path))
  if (missing.length > 0) throw new Error(missing.map(({ from, path }) => `${from} needs ${path}, which the build lacks`).join('\n'))
}
