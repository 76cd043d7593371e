#!/usr/bin/env node
/**
 * Builds dist/. Each .ts file becomes one .js file, so `new URL('../actors/x.js', import.meta.url)` means the same in the sources and in
 * the package. Types are checked by `npm run lint`, not here.
 *
 *   node build.mjs             Rebuild what changed
 *   node build.mjs --clean     Rebuild everything
 *   node build.mjs --unbundled Let actors load their modules one by one, so that coverage is measured per source file
 *   node build.mjs --package   Build what is published: with declarations, without tests and source maps
 *   node build.mjs --prepare   The same, but only when another project installs this checkout, as from a git URL
 *
 * The build also rewrites code. docs/contributing.md lists how.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { posix, resolve } from 'node:path'

const { basename, dirname, join, relative } = posix
const has = (flag) => process.argv.includes(flag)

// npm also runs `prepare` for `npm ci`, `npx` and `npm pack` in the checkout itself, possibly without development dependencies.
const npmProject = process.env.npm_config_local_prefix
if (has('--prepare') && npmProject && existsSync(npmProject) && realpathSync(npmProject) === realpathSync('.')) process.exit(0)

const { parse } = await import('acorn')
const { simple } = await import('acorn-walk')
const { build, transform } = await import('esbuild')
const { chunksDir, isStub, writeChunks } = await import('./test/generators/chunks.mjs')
const { mustReplace, replacement } = await import('./test/generators/replacement.mjs')

const forPackage = has('--package') || has('--prepare')
const filesIn = (dir) => (existsSync(dir) ? readdirSync(dir, { recursive: true }).map((file) => join(dir, file.replaceAll('\\', '/'))) : [])
const dashboardUi = 'src/dashboard/ui'
/** Code that only runs in a browser is bundled, and not compiled file by file. */
const browserFolders = [dashboardUi, ...['ui', 'worker', 'cluster'].map((name) => `src/study-site/${name}`)]
const studySiteAssets = 'dist/src/study-site/assets'
const sources = ['src', 'actors', ...(forPackage ? [] : ['test'])]
  .flatMap(filesIn)
  .filter((file) => /(?<!\.d)\.ts$/.test(file) && !browserFolders.some((folder) => file.startsWith(`${folder}/`)))
const outputOf = (source, extension = '.js') => join('dist', source.replace(/\.ts$/, extension))
const modifiedAt = (file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0
const scriptModifiedAt = Math.max(...['build.mjs', 'package.json', ...filesIn('test/generators')].map(modifiedAt))
const newest = Math.max(scriptModifiedAt, ...sources.filter((file) => !file.startsWith('test/')).map(modifiedAt))

/** For a file that the build treats specially, so that renaming it cannot turn that off. */
function existing(source) {
  if (!sources.includes(source)) throw new Error(`build.mjs names ${source}, which does not exist`)
  return source
}

/** `exports` in package.json is the table of entry points. An entry with a `require` condition is also built as CommonJS. */
const entryPoints = Object.values(JSON.parse(readFileSync('package.json', 'utf8')).exports)
  .filter((entry) => typeof entry === 'object')
  .map((entry) => ({ source: (entry.import ?? entry).default.replace(/^\.\/dist\/(.*)\.js$/, '$1.ts'), commonJs: 'require' in entry }))

/** Piscina finds its worker beside itself, and msgpackr's addon is native. */
const bundling = { bundle: true, platform: 'node', target: 'node20', external: ['piscina', 'msgpackr-extract'], logLevel: 'error' }

/** The bundles are most of the package's size. They keep their names, for stack traces, and short lines, which Node prints with an error. */
const compact = forPackage ? { minifyWhitespace: true, lineLimit: 160 } : {}

/** Globals that fake timers replace, and their counterparts in real-time.ts. */
const realTimeSource = existing('src/kernel/thread/real-time.ts')
const timerNames = ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'setImmediate', 'clearImmediate', 'queueMicrotask']
const realTimeGlobals = {
  ...Object.fromEntries([...timerNames, 'performance'].map((name) => [name, `__realTime.${name}`])),
  'Date.now': '__realTime.now',
  'process.nextTick': '__realTime.nextTick',
}

/** The etcd client also runs on the caller's thread, so it imports a build of grpc-js with the same replacements. */
const etcdClientSource = existing('src/etcd/drivers/client.ts')
const grpcBundle = 'dist/src/etcd/drivers/grpc-js.cjs'

function write(file, text) {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
}

function insertAt(code, text, offsets) {
  let [changed, from] = ['', 0]
  for (const offset of offsets.sort((a, b) => a - b)) {
    changed += code.slice(from, offset) + text
    from = offset
  }
  return changed + code.slice(from)
}

/** Writes `importModule(x)` for `import(x)`, which is not available to code that node:vm runs. */
function withoutImport(code) {
  if (!code.includes('import(')) return code
  const offsets = []
  simple(parse(code, { ecmaVersion: 'latest', sourceType: 'script', allowHashBang: true }), {
    ImportExpression: ({ start }) => void offsets.push(start + 'import'.length),
  })
  return insertAt(code, 'Module', offsets)
}

/** One non-ASCII character, which esbuild leaves in comments and regular expressions, doubles the memory that each thread needs for the source. */
const asciiOnly = (code) => code.replace(/[\u0080-\uffff]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)

async function transpile(source, typeScript) {
  const target = outputOf(source)
  // The viewer runs in a browser.
  const usesRealTime = source.startsWith('src/') && source !== realTimeSource && !source.includes('/viewer/')
  const { code, map } = await transform(typeScript, {
    loader: 'ts',
    format: 'esm',
    target: 'node20',
    sourcemap: forPackage ? false : 'external',
    sourcefile: relative(dirname(target), source),
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
    define: usesRealTime ? realTimeGlobals : {},
  })
  let text = code
  if (source === etcdClientSource) text = mustReplace(text, '"@grpc/grpc-js"', `"./${basename(grpcBundle)}"`, source)
  if (usesRealTime && code.includes('__realTime.'))
    text += `import { realTime as __realTime } from "./${relative(dirname(target), outputOf(realTimeSource))}";\n`
  return { code: text, map }
}

/** Written last. While it is current, the merged modules in dist/ are stubs, from which nothing else can be bundled. */
const chunksStamp = 'dist/chunks.stamp'
const hasChunks = () => modifiedAt(chunksStamp) >= newest

async function compile(source) {
  const target = outputOf(source)
  if (modifiedAt(target) >= Math.max(modifiedAt(source), scriptModifiedAt) && (hasChunks() || !isStub(target))) return
  const { code, map } = await transpile(source, readFileSync(source, 'utf8'))
  write(target, map ? `${code}//# sourceMappingURL=${basename(target)}.map\n` : code)
  if (map) write(`${target}.map`, map)
}

/** Large libraries that few starts need. Each is bundled on its own. */
const lazyPackages = ['yaml', 're2js']
const lazyBuiltins = ['child_process', 'crypto', 'dgram', 'dns/promises', 'http', 'http2', 'https', 'net'].map((name) => `node:${name}`)
const libraryOf = (name) => `dist/src/libraries/${name}.cjs`

async function bundleLibrary(name) {
  if (modifiedAt(libraryOf(name)) >= Math.max(scriptModifiedAt, modifiedAt('package-lock.json'))) return
  await build({ ...bundling, ...compact, entryPoints: [name], outfile: libraryOf(name), format: 'cjs' })
}

/**
 * For a bundle in `dir` that defines requireOnUse(): an import of these modules loads nothing until one of its names is used. Synchronous
 * code cannot use import().
 */
const loadOnUse = (dir, names) => ({
  name: 'load-on-use',
  setup(bundler) {
    const namespace = 'on-use'
    bundler.onResolve({ filter: new RegExp(`^(${names.join('|')})$`) }, ({ path, kind }) =>
      kind === 'import-statement' ? { path, namespace } : undefined,
    )
    bundler.onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `let loaded
        const load = () => requireOnUse('${path.startsWith('node:') ? path : relative(dir, libraryOf(path))}')
        for (const name of ${JSON.stringify(Object.keys(createRequire(import.meta.url)(path)))})
          Object.defineProperty(exports, name, { enumerable: true, get: () => (loaded ??= load())[name] })`,
    }))
  },
})

/** The package's entry for clusters, the test runners, the programs that a cluster starts, and what these soon import(). */
const chunkRoots = [
  ...entryPoints.map(({ source }) => source).filter((source) => !source.startsWith('src/entry/')),
  'src/entry/node-test.ts',
  ...['handle/test-api', 'config/settings'].map((name) => `src/cluster/${name}.ts`),
  ...['main', 'envtest/main', 'envtest/etcd', 'envtest/kube-apiserver'].map((name) => `src/cli/${name}.ts`),
  ...['oci', 'process'].map((name) => `src/node/runtime/drivers/${name}/server.ts`),
]

async function mergeModules() {
  if (hasChunks() || has('--unbundled')) return
  rmSync(chunksDir, { recursive: true, force: true })
  const banner = { js: "const requireOnUse = (name) => process.getBuiltinModule('module').createRequire(import.meta.url)(name);" }
  const options = { banner, sourcemap: forPackage ? false : 'linked', plugins: [loadOnUse(chunksDir, lazyPackages)] }
  // The viewer's modules are read as text.
  await writeChunks(
    chunkRoots.map((source) => outputOf(source)),
    ['dist/src/trace/viewer/main.js'],
    options,
  )
  write(chunksStamp, '')
}

/** A thread loads one bundle, with V8's cached code, several times faster than a hundred modules. */
async function bundleProgram(source) {
  const { writeCode } = await import('./dist/src/kernel/thread/bundle.js')
  const { codeFileOf } = await import('./dist/src/kernel/thread/code-cache.js')
  const target = outputOf(source, '.cjs')
  const isActor = dirname(source) === 'actors'
  if (isActor && has('--unbundled')) {
    write(target, `require('./${basename(outputOf(source))}')\n`)
    writeCode(resolve(target))
    // It looks outdated, so the next ordinary build replaces it.
    return utimesSync(target, 0, 0)
  }
  if (modifiedAt(target) >= newest && (!isActor || existsSync(codeFileOf(target)))) return
  rmSync(codeFileOf(target), { force: true })
  await build({
    ...bundling,
    ...compact,
    entryPoints: [outputOf(source)],
    outfile: target,
    // Only cri nodes and CSI drivers need these, and every kubelet would hold their source.
    ...(source === existing('actors/kubelet.ts') ? { external: [...bundling.external, '@grpc/grpc-js', 'protobufjs'] } : {}),
    plugins: isActor ? [loadOnUse(dirname(target), [...lazyPackages, ...lazyBuiltins])] : [],
    format: 'cjs',
    define: { 'import.meta.url': 'bundleUrl' },
    banner: { js: "const bundleUrl = require('node:url').pathToFileURL(__filename).href, requireOnUse = require;" },
    sourcemap: forPackage ? false : 'linked',
  })
  if (!isActor) return
  write(target, asciiOnly(withoutImport(readFileSync(target, 'utf8'))))
  writeCode(resolve(target))
}

/** A patch that does not apply fails a package build. A development build only warns, so that the other tests can run meanwhile. */
async function writeMutants() {
  const [target, generator] = ['dist/src/sim/mutants/patched.mjs', './test/generators/mutants.mjs']
  if (modifiedAt(target) >= newest) return
  const { code, problems } = await (await import(generator)).bundleMutants(transpile)
  if (forPackage && problems.length > 0) throw new Error(problems.join('\n'))
  for (const problem of problems) console.error(`Warning: ${problem}`)
  write(target, code)
}

async function bundleGrpc() {
  if (modifiedAt(grpcBundle) >= Math.max(scriptModifiedAt, modifiedAt('package-lock.json'))) return
  const realTime = relative(dirname(grpcBundle), outputOf(realTimeSource))
  const { outputFiles } = await build({
    ...bundling,
    entryPoints: ['@grpc/grpc-js'],
    format: 'cjs',
    define: realTimeGlobals,
    banner: { js: `"use strict"; const __realTime = require("${realTime}").realTime;` },
    write: false,
  })
  write(grpcBundle, mustReplace(outputFiles[0].text, 'new Date()', 'new Date(__realTime.now())', '@grpc/grpc-js'))
}

const forBrowsers = { target: ['chrome120', 'firefox121', 'safari17'], bundle: true, minify: true, metafile: true, logLevel: 'error' }

/** A hash in a chunk's name would depend on the location of node_modules. */
const asPage = { ...forBrowsers, format: 'esm', splitting: true, chunkNames: '[name]', loader: { '.html': 'copy', '.svg': 'copy' } }

/** Runs `bundle` if the sources changed, and adds the licence of every package in its results. */
async function bundleAssets(outdir, folders, bundle) {
  const licenses = join(outdir, 'licenses.txt')
  if (modifiedAt(licenses) >= Math.max(newest, ...['package-lock.json', ...folders.flatMap(filesIn)].map(modifiedAt))) return
  rmSync(outdir, { recursive: true, force: true })
  const inputs = (await Promise.all(bundle(outdir))).flatMap(({ metafile }) => Object.keys(metafile.inputs))
  const packages = new Set(inputs.flatMap((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []))
  const licenseOf = (dir) =>
    join(
      dir,
      readdirSync(dir).find((name) => /^licen[sc]e/i.test(name)),
    )
  write(
    licenses,
    [...packages].map((dir) => `${dir.split('node_modules/').at(-1)}\n\n${readFileSync(licenseOf(dir), 'utf8')}`).join('\n\n'),
  )
}

const bundleDashboard = () =>
  bundleAssets('dist/src/dashboard/assets', [dashboardUi], (outdir) => [
    build({
      ...asPage,
      entryPoints: ['main.tsx', 'page.html', 'icon.svg'].map((file) => join(dashboardUi, file)),
      outdir,
      outExtension: { '.js': '.mjs' },
    }),
  ])

/** Each is one classic script. The assert package reads `process.env`. The planted bugs are left out of the cluster. */
const studySiteWorkers = {
  'lesson-worker.js': { entryPoints: ['src/study-site/worker/main.ts'], define: { process: '{ "env": {} }' } },
  'cluster-worker.js': { entryPoints: ['src/study-site/cluster/worker.ts'], external: ['./patched.mjs'] },
}

/** Its scripts end in .js, because some file servers send the wrong type for .mjs. */
const bundleStudySite = () =>
  bundleAssets(studySiteAssets, browserFolders, (outdir) => [
    build({
      ...asPage,
      entryPoints: [
        ...['main.tsx', 'index.html', 'sandbox.html'].map((file) => `src/study-site/ui/${file}`),
        join(dashboardUi, 'icon.svg'),
      ],
      entryNames: '[name]',
      outdir,
    }),
    ...Object.entries(studySiteWorkers).map(([name, options]) => build({ ...forBrowsers, ...options, outfile: join(outdir, name) })),
  ])

const commonJsDir = 'dist/src/commonjs'

/** Jest's sandbox has no import(). There, this file loads itself again through Node's own loader. */
const commonJsSupport = `const { join } = require('node:path')
const { pathToFileURL } = require('node:url')
const hostProcess = require('node:vm').runInThisContext('process')
exports.moduleUrl = (path) => pathToFileURL(join(__dirname, path)).href
exports.nativeImport = (specifier) => import(specifier)
exports.importModule = (specifier) => hostProcess.getBuiltinModule('module').createRequire(__filename)(__filename).nativeImport(specifier)
`

const moduleUrls = replacement('import.meta.url', 'the CommonJS entry points')
const computedImports = replacement(/\bawait import\((?!")/g, 'the CommonJS entry points')

/** Keeps each bundled module's own URL, and gives the bundled dependencies real timers too. */
const commonJsPlugin = {
  name: 'commonjs',
  setup(bundler) {
    bundler.onLoad({ filter: /\.js$/ }, async ({ path }) => {
      const code = readFileSync(path, 'utf8')
      if (path.startsWith(resolve('dist'))) {
        if (!/import[.(]/.test(code)) return undefined
        const own = JSON.stringify(relative(commonJsDir, `dist${path.slice(resolve('dist').length).replaceAll('\\', '/')}`))
        return { contents: computedImports.apply(moduleUrls.apply(code, `moduleUrl(${own})`), 'await importModule(') }
      }
      if (!Object.keys(realTimeGlobals).some((name) => code.includes(name))) return undefined
      const banner = `"use strict"; const __realTime = require(${JSON.stringify(resolve(outputOf(realTimeSource)))}).realTime;`
      return { contents: (await transform(code, { define: realTimeGlobals, banner })).code }
    })
  },
}

/**
 * For loaders that cannot require an ES module, such as Jest's. Dependencies are bundled because some are ESM only. The entry points
 * share chunks, so each class exists once. esbuild splits only ES modules, hence the second step.
 */
async function bundleCommonJs() {
  const entries = entryPoints.filter(({ commonJs }) => commonJs).map(({ source }) => source)
  if (entries.every((source) => modifiedAt(outputOf(source, '.cjs')) >= newest)) return
  const { outputFiles, metafile } = await build({
    ...bundling,
    metafile: true,
    entryPoints: entries.map((source) => outputOf(source)),
    entryNames: '[name]',
    outdir: commonJsDir,
    outExtension: { '.js': '.cjs' },
    format: 'esm',
    splitting: true,
    write: false,
    plugins: [commonJsPlugin],
  })
  moduleUrls.assertMatched()
  computedImports.assertMatched()
  rmSync(commonJsDir, { recursive: true, force: true })
  write(join(commonJsDir, 'support.cjs'), commonJsSupport)
  const banner = `"use strict"; const { moduleUrl, importModule } = require("./support.cjs");`
  const convert = async ({ path, text }) =>
    writeFileSync(path, (await transform(text, { ...compact, format: 'cjs', supported: { 'dynamic-import': false }, banner })).code)
  await Promise.all(outputFiles.map(convert))
  for (const target of entries.map((source) => outputOf(source, '.cjs'))) {
    const bundle = join(commonJsDir, basename(target))
    // Named one by one, for tools that compare the exports with the declarations.
    const named = metafile.outputs[bundle].exports.map((name) => `exports.${name} = entry.${name}\n`).join('')
    const marker = "Object.defineProperty(exports, '__esModule', { value: true })"
    write(target, `const entry = require('./${relative(dirname(target), bundle)}')\n${marker}\n${named}`)
  }
}

/** Writes the .d.ts files that the entry points reach, and .d.cts copies, which may not import ES module declarations. */
async function writeDeclarations() {
  const { default: ts } = await import('typescript')
  const { options } = ts.convertCompilerOptionsFromJson(JSON.parse(readFileSync('tsconfig.json', 'utf8')).compilerOptions, '.')
  const reached = new Set(entryPoints.map(({ source }) => source))
  const program = ts.createProgram([...reached], { ...options, noCheck: true, emitDeclarationOnly: true })
  const relativeImport = /((?:from |import[ (])['"])(\.[^'"]*)\.js(?=['"])/g
  const extensions = replacement(relativeImport, 'the declarations')
  for (const source of reached) {
    const { diagnostics } = program.emit(program.getSourceFile(source), (_, declarations) => {
      const text = declarations.includes('Disposable') ? `/// <reference lib="esnext.disposable" />\n${declarations}` : declarations
      write(outputOf(source, '.d.ts'), text)
      write(outputOf(source, '.d.cts'), extensions.apply(text, '$1$2.cjs'))
      for (const [, , path] of text.matchAll(relativeImport))
        if (existsSync(join(dirname(source), `${path}.ts`))) reached.add(join(dirname(source), `${path}.ts`))
    })
    if (diagnostics.length > 0) throw new Error(ts.formatDiagnostics(diagnostics, ts.createCompilerHost(options)))
  }
  extensions.assertMatched()
}

/** The text that `kubectl explain` prints is Kubernetes' own, so it comes from an installed package and is not kept in the sources. */
async function writeDescriptions() {
  const target = 'dist/src/api/generated/descriptions.json.gz'
  if (!existsSync(target)) (await import('./test/generators/descriptions.mjs')).writeDescriptions(target)
}

async function writeBootstrapTemplates() {
  const target = 'dist/src/apiserver/bootstrap/templates.json'
  if (modifiedAt(target) >= newest) return
  write(target, JSON.stringify((await import('./dist/src/apiserver/bootstrap/templates.js')).bootstrapTemplates()))
}

/** `troupe up --in` builds its image from this file. */
function copyContainerfile() {
  const source = 'src/cli/container/Containerfile'
  if (modifiedAt(outputOf(source)) < modifiedAt(source)) write(outputOf(source), readFileSync(source, 'utf8').replaceAll('\r\n', '\n'))
}

function removeOrphans() {
  const kept = new Set(sources.map((source) => outputOf(source)))
  for (const file of ['dist/src', 'dist/actors', 'dist/test'].flatMap(filesIn))
    if (/\.js(\.map)?$/.test(file) && !kept.has(file.replace(/\.map$/, '')) && !file.startsWith(studySiteAssets)) rmSync(file)
}

/** Reports every failed step before it exits. */
async function finish(steps) {
  const failures = (await Promise.allSettled(steps)).filter(({ status }) => status === 'rejected')
  for (const { reason } of failures) console.error(String(reason))
  if (failures.length > 0) process.exit(1)
}

// Piscina loads actors/jobs.ts by its exports' names, so that one is not bundled.
const programs = [
  ...sources.filter((file) => dirname(file) === 'actors' && file !== existing('actors/jobs.ts')),
  'src/node/runtime/drivers/process/agnhost/main.ts',
  'src/kernel/thread/bundle-entry.ts',
  'src/kernel/thread/shared-worker-entry.ts',
]

// A package build has no source maps, so a later development build cannot reuse it.
const lastWasPackage = !existsSync('dist/test')
if (has('--clean') || forPackage || lastWasPackage) rmSync('dist', { recursive: true, force: true })
if (has('--unbundled')) rmSync(chunksStamp, { force: true })
await finish([...sources.map(compile), ...lazyPackages.map(bundleLibrary), bundleGrpc()])
removeOrphans()
copyContainerfile()
// With --unbundled the next step requires modules that the templates import, and Node 20 cannot do both at once.
await finish([writeMutants(), writeBootstrapTemplates()])
await finish([
  ...programs.map(bundleProgram),
  bundleCommonJs(),
  bundleDashboard(),
  bundleStudySite(),
  writeDescriptions(),
  ...(forPackage ? [writeDeclarations()] : []),
])
await finish([mergeModules()])
