/**
 * Merges the modules that a start loads into a few chunks, because Node spends about 1 ms on each ES module. The file of a merged module
 * then re-exports from its chunk, so every module keeps its path and exists once, however it is imported.
 *
 * Modules share a chunk if the same roots import them statically. So a root loads no code that it does not need, and the chunks have no cycles.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { relative as nativeRelative, posix } from 'node:path'
import { build } from 'esbuild'
import { replacement } from './replacement.mjs'

const { dirname, join, relative } = posix

export const chunksDir = 'dist/src/chunks'
const stubHeader = '// Merged into a chunk by the build.\n'
/** Every start needs these. Other packages stay imports. */
const inlinedPackages = /^(comlink|msgpackr|nanoid|valibot)(\/|$)/
const asModules = { bundle: true, platform: 'node', target: 'node20', format: 'esm', write: false, logLevel: 'error' }

export const isStub = (file) => readFileSync(file, 'utf8').startsWith(stubHeader)

const fromRoot = (path) => nativeRelative('.', path).replaceAll('\\', '/')
const specifier = (dir, file) => relative(dir, file).replace(/^(?!\.)/, './')

/** The exports and the static imports of each module that the roots reach. */
async function readGraph(roots) {
  const graph = new Map()
  for (let entryPoints = roots; entryPoints.length > 0; ) {
    const { metafile } = await build({ ...asModules, entryPoints, external: ['*'], outdir: chunksDir, outbase: 'dist', metafile: true })
    for (const { entryPoint: file, exports, imports } of Object.values(metafile.outputs)) {
      const own = imports.filter(({ kind, path }) => kind === 'import-statement' && /^\..*\.js$/.test(path))
      graph.set(file, { exports, imports: own.map(({ path }) => join(dirname(file), path)) })
    }
    entryPoints = [...new Set([...graph.values()].flatMap(({ imports }) => imports))].filter((file) => !graph.has(file))
  }
  return graph
}

function reachedFrom(graph, roots) {
  const reached = new Set(roots)
  for (const file of reached) for (const imported of graph.get(file).imports) reached.add(imported)
  return reached
}

/** Returns each chunk's file and modules. */
function partition(graph, roots, untouched) {
  const reached = roots.map((root) => reachedFrom(graph, [root]))
  const kept = reachedFrom(graph, untouched)
  const groups = new Map()
  for (const file of [...graph.keys()].sort()) {
    // A root without exports is a program. Its top-level await would block every later import of its chunk.
    if (kept.has(file) || (roots.includes(file) && graph.get(file).exports.length === 0)) continue
    const key = reached.map((files) => files.has(file)).join()
    groups.set(key, [...(groups.get(key) ?? []), file])
  }
  return [...groups.values()].map((modules, i) => ({ outfile: `${chunksDir}/${i}.mjs`, modules }))
}

const moduleUrls = replacement('import.meta.url', 'the merged modules')

/** The modules of other chunks are replaced by their stubs, so that chunks import each other directly. */
function chunkPlugin(modules, stubs) {
  const setup = (bundler) => {
    bundler.onResolve({ filter: /./ }, ({ path, resolveDir, kind }) => {
      if (!fromRoot(resolveDir).startsWith('dist/') || inlinedPackages.test(path)) return undefined
      if (!path.startsWith('.')) return { path, external: true }
      const file = join(fromRoot(resolveDir), path)
      return stubs.has(file) && kind === 'import-statement' ? undefined : { path: specifier(chunksDir, file), external: true }
    })
    bundler.onLoad({ filter: /\.js$/ }, ({ path }) => {
      const file = fromRoot(path)
      if (!modules.includes(file)) return stubs.has(file) ? { contents: stubs.get(file) } : undefined
      const code = readFileSync(file, 'utf8')
      if (/^export \* from|import\(`\./m.test(code))
        throw new Error(`${file} cannot be merged: it has "export *" or a computed relative import`)
      return { contents: moduleUrls.apply(code, `new URL("${specifier(chunksDir, file)}", import.meta.url).href`) }
    })
  }
  return { name: 'chunk', setup }
}

/** `roots` and `untouched` are files in dist/. What `untouched` imports is not merged. `options` are esbuild's. */
export async function writeChunks(roots, untouched, { plugins, ...options }) {
  const graph = await readGraph([...roots, ...untouched])
  const chunks = partition(graph, roots, untouched)
  const reexport = (file, rename, from) => `export { ${graph.get(file).exports.map(rename).join(', ')} } from "${from}";\n`
  const stubs = new Map()
  for (const { outfile, modules } of chunks)
    for (const [i, file] of modules.entries())
      stubs.set(file, stubHeader + reexport(file, (name) => `${name}$${i} as ${name}`, specifier(dirname(file), outfile)))
  const bundle = ({ outfile, modules }) => {
    const contents = modules.map((file, i) => reexport(file, (name) => `${name} as ${name}$${i}`, specifier(chunksDir, file))).join('')
    return build({
      ...asModules,
      ...options,
      stdin: { contents, resolveDir: chunksDir },
      outfile,
      plugins: [...plugins, chunkPlugin(modules, stubs)],
    })
  }
  mkdirSync(chunksDir, { recursive: true })
  for (const { outputFiles } of await Promise.all(chunks.map(bundle)))
    for (const { path, contents } of outputFiles) writeFileSync(path, contents)
  moduleUrls.assertMatched()
  for (const [file, stub] of stubs) {
    writeFileSync(file, stub)
    rmSync(`${file}.map`, { force: true })
  }
}
