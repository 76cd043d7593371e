/**
 * Merges modules into chunks, because Node spends about 1 ms on each ES module. The file of a merged module becomes a stub that re-exports
 * from its chunk, so the module exists once, however it is imported.
 *
 * A development build merges what a start loads, and keeps every stub for the tests. A package build merges everything, and keeps only
 * the files that are loaded by path.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { relative as nativeRelative, resolve } from 'node:path'
import { build } from 'esbuild'
import { lazyPackages, loadOnUse } from './libraries.mjs'
import { namesByTarget, readGraph } from './module-graph.mjs'
import { partition, startRoots, viewerRoot } from './partition.mjs'
import { bundling, compact, dirname, entryPoints, forPackage, join, outputOf, sources, specifierOf, write } from './project.mjs'
import { replacement } from './replacement.mjs'

const chunksDir = 'dist/src/chunks'
const stubHeader = '// Merged into a chunk by the build.\n'
/** Every start needs these. Other packages stay imports. */
const inlinedPackages = /^(comlink|msgpackr|nanoid|valibot)(\/|$)/
/** commonjs-loader.cjs provides `import.meta.require`. */
const requireOnUse =
  "const requireOnUse = (name) => (import.meta.require ?? process.getBuiltinModule('module').createRequire(import.meta.url))(name);"

/** While there are chunks, the merged modules in dist/ are stubs, from which nothing else can be bundled. */
export const hasChunks = () => existsSync(chunksDir)

const fromRoot = (path) => nativeRelative('.', path).replaceAll('\\', '/')
const reexport = (names, dir, file) => `export { ${names.join(', ')} } from "${specifierOf(dir, file)}";\n`
const moduleUrls = replacement('import.meta.url', 'the merged modules')

const isEntryPoint = (file) => entryPoints.some(({ source }) => outputOf(source) === file)

/** The folder that has most of the modules names their chunk in stack traces. */
function chunkName(modules) {
  const folders = modules.map((file) => dirname(file).split('/').slice(2, 4).join('-') || 'index')
  const count = (folder) => folders.filter((one) => one === folder).length
  return [...new Set(folders)].sort((a, b) => count(b) - count(a))[0]
}

/** Gives each group its file, and the names that it imports and exports, by module. `roots` export all their names. */
function planChunks(graph, groups, roots) {
  const importsOf = (modules) =>
    modules
      .flatMap((file) => graph.get(file).imports)
      .filter(({ target, isDynamic }) => !isDynamic && graph.has(target) && !modules.includes(target))
      .map(({ target, names }) => ({ target, names: names.includes('*') ? graph.get(target).exports : names }))
  const exported = namesByTarget([
    ...roots.map((target) => ({ target, names: graph.get(target).exports })),
    ...groups.flatMap(({ modules }) => importsOf(modules)),
  ])
  return groups.map(({ modules, isForStart }, i) => {
    // A chunk loads its modules in this order, and the guard that an entry point imports must run before anything else.
    const entriesFirst = modules.toSorted((a, b) => isEntryPoint(b) - isEntryPoint(a))
    const exports = new Map(entriesFirst.filter((file) => exported.has(file)).map((file) => [file, exported.get(file)]))
    // If only one module is used from outside, the chunk replaces it and needs no stub.
    const isInPlace = forPackage && exports.size === 1
    const outfile = isInPlace ? [...exports.keys()][0] : `${chunksDir}/${chunkName(modules)}-${i}.mjs`
    const aliasOf = (file, name) => (isInPlace ? name : `${name}$${modules.indexOf(file)}`)
    const loadsOnUse = modules.some((file) => graph.get(file).imports.some(({ target }) => lazyPackages.includes(target)))
    return { modules, isForStart, loadsOnUse, outfile, aliasOf, exports, imports: namesByTarget(importsOf(modules)) }
  })
}

const stubOf = ({ aliasOf, outfile }, file, names, dir) =>
  reexport(
    [...names].map((name) => `${aliasOf(file, name)} as ${name}`),
    dir,
    outfile,
  )

/** The modules of other chunks are replaced by stubs, so that chunks import each other directly. */
function chunkPlugin(chunk, chunkOf) {
  const dir = dirname(chunk.outfile)
  const setup = (bundler) => {
    bundler.onResolve({ filter: /./ }, ({ path, resolveDir, kind, namespace }) => {
      if (namespace === 'stub') return { path, external: true }
      if (!fromRoot(resolveDir).startsWith('dist/') || (chunk.isForStart && inlinedPackages.test(path))) return undefined
      if (!path.startsWith('.')) return { path, external: true }
      const file = join(fromRoot(resolveDir), path)
      if (!chunkOf.has(file) || kind !== 'import-statement') return { path: specifierOf(dir, file), external: true }
      return chunkOf.get(file) === chunk ? { path: resolve(file) } : { path: file, namespace: 'stub' }
    })
    bundler.onLoad({ filter: /./, namespace: 'stub' }, ({ path }) => ({
      contents: stubOf(chunkOf.get(path), path, chunk.imports.get(path), dir),
    }))
    bundler.onLoad({ filter: /\.m?js$/ }, ({ path }) => {
      const file = fromRoot(path)
      if (!chunkOf.has(file)) return undefined
      // With String(), webpack does not look for the module's file, which a package may lack, and fail before a guard can explain.
      return {
        contents: moduleUrls.apply(readFileSync(file, 'utf8'), `new URL("${specifierOf(dir, file)}", String(import.meta.url)).href`),
      }
    })
  }
  return { name: 'chunk', setup }
}

async function bundleChunk(chunk, chunkOf) {
  const { outfile, exports, aliasOf } = chunk
  const dir = dirname(outfile)
  const hashbang = exports.has(outfile) ? /^(#!.*\n)?/.exec(readFileSync(outfile, 'utf8'))[0] : ''
  const lines = [...exports].map(([file, names]) =>
    reexport(
      [...names].map((name) => `${name} as ${aliasOf(file, name)}`),
      dir,
      file,
    ),
  )
  const { outputFiles } = await build({
    ...bundling,
    ...compact,
    stdin: { contents: hashbang + lines.join(''), resolveDir: dir },
    outfile,
    format: 'esm',
    write: false,
    banner: chunk.loadsOnUse ? { js: requireOnUse } : {},
    sourcemap: forPackage ? false : 'linked',
    plugins: [loadOnUse(dir), chunkPlugin(chunk, chunkOf)],
  })
  return outputFiles
}

async function writeChunks(graph, groups, roots) {
  const chunks = planChunks(graph, groups, roots)
  const chunkOf = new Map(chunks.flatMap((chunk) => chunk.modules.map((file) => [file, chunk])))
  mkdirSync(chunksDir)
  const outputs = await Promise.all(chunks.map((chunk) => bundleChunk(chunk, chunkOf)))
  moduleUrls.assertMatched()
  for (const [file, chunk] of chunkOf) {
    rmSync(`${file}.map`, { force: true })
    if (roots.includes(file)) write(file, stubHeader + stubOf(chunk, file, graph.get(file).exports, dirname(file)))
    else rmSync(file)
  }
  for (const { path, contents } of outputs.flat()) writeFileSync(path, contents)
}

export async function mergeStartModules() {
  const graph = readGraph([...startRoots, viewerRoot], { followsDynamic: false })
  const groups = partition(graph, []).filter(({ isProgram }) => !isProgram)
  await writeChunks(graph, groups, [...graph.keys()])
}

/** Also removes the modules that `loadedByPath` do not reach, such as those that run only in an actor's bundle. */
export async function mergeAllModules(loadedByPath) {
  const graph = readGraph([...startRoots, ...loadedByPath], { followsDynamic: true })
  const loadedLater = [...graph.values()]
    .flatMap(({ imports }) => imports)
    .filter(({ target, isDynamic }) => isDynamic && graph.has(target))
  const roots = [...new Set([...startRoots, ...loadedByPath, ...loadedLater.map(({ target }) => target)])]
  await writeChunks(graph, partition(graph, roots), roots)
  for (const source of sources) if (!graph.has(outputOf(source))) rmSync(outputOf(source))
}
