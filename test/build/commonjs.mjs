/** Writes the entry points for loaders that cannot require an ES module, such as Jest's. See commonjs-loader.cjs. */
import { existsSync, readFileSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { build } from 'esbuild'
import { grpcBundle, lazyPackages, libraryOf } from './libraries.mjs'
import { namesByTarget, readGraph } from './module-graph.mjs'
import { bundling, compact, dirname, entryPoints, join, outputOf, relative, specifierOf, write } from './project.mjs'
import { realTimeSource, withRealTime } from './real-time.mjs'

const commonJsDir = 'dist/src/commonjs'
const loaderFile = join(commonJsDir, 'loader.cjs')
const bundledAlready = new Map([['@grpc/grpc-js', grpcBundle], ...lazyPackages.map((name) => [name, libraryOf(name)])])

/** Some dependencies are only ES modules, and the others need real timers. Returns the bundle's file. */
async function bundleDependency(name, names) {
  const outfile = join(commonJsDir, `${name.replace(/\W+/g, '-').replace(/^-/, '')}.cjs`)
  const named = [...names].filter((one) => one !== '*')
  const contents = names.has('*') ? `import * as all from '${name}'; module.exports = { ...all }` : `export { ${named} } from '${name}'`
  await build({ ...bundling, ...compact, ...withRealTime(commonJsDir), stdin: { contents, resolveDir: '.' }, outfile })
  return outfile
}

function writeEntry(file, exports) {
  const load = `require('${specifierOf(dirname(file), loaderFile)}').load('${relative(commonJsDir, file)}')`
  // Named one by one, for tools that compare the exports with the declarations.
  const named = exports.map((name) => `exports.${name} = entry.${name}\n`).join('')
  write(file.replace(/\.js$/, '.cjs'), `const entry = ${load}\nObject.defineProperty(exports, '__esModule', { value: true })\n${named}`)
}

/** Call it when the modules have their final text. */
export async function writeCommonJs() {
  const entries = entryPoints.filter(({ commonJs }) => commonJs).map(({ source }) => outputOf(source))
  const indexFile = join(commonJsDir, 'index.json')
  if (existsSync(indexFile)) return
  const graph = readGraph([...entries, outputOf(realTimeSource)], { followsDynamic: true })
  const index = { modules: {}, packages: {} }
  for (const [file, { syntax }] of graph) index.modules[relative(commonJsDir, file)] = syntax
  for (const [name, names] of namesByTarget([...graph.values()].flatMap(({ imports }) => imports)))
    if (!name.startsWith('dist/') && !isBuiltin(name) && !bundling.external.includes(name))
      index.packages[name] = relative(commonJsDir, bundledAlready.get(name) ?? (await bundleDependency(name, names)))
  for (const file of entries) writeEntry(file, graph.get(file).exports)
  write(loaderFile, readFileSync('test/build/commonjs-loader.cjs'))
  write(indexFile, JSON.stringify(index))
}
