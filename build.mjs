#!/usr/bin/env node
/**
 * Builds dist/ from src/, actors/ and test/: one .js for each .ts, so that `new URL('../actors/x.js', import.meta.url)`
 * means the same in the sources and in the package. Worker entries are bundled besides, each into one CommonJS file, with
 * the code that V8 makes of it: a cluster starts two dozen threads, and a thread loads that in a fraction of the time that it takes
 * to find, link and compile a hundred modules. Types are checked by `npm run lint`, not here: a build takes a second and `npm start` needs no more.
 *
 *   node build.mjs            everything that changed since the last build
 *   node build.mjs --clean    from nothing
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { parse } from 'acorn'
import { simple } from 'acorn-walk'
import { build, transform } from 'esbuild'
import { writeDescriptions } from './test/generators/descriptions.mjs'

const out = 'dist'
if (process.argv.includes('--clean')) rmSync(out, { recursive: true, force: true })

const sources = ['src', 'actors', 'test']
  .filter((dir) => existsSync(dir))
  .flatMap((dir) => readdirSync(dir, { recursive: true }).map((file) => join(dir, file)))
  .filter((file) => file.endsWith('.ts') && !file.endsWith('.d.ts'))

const stale = (from, to) => !existsSync(to) || statSync(to).mtimeMs < statSync(from).mtimeMs

/** The code with this text at all these places. */
function inserted(code, text, places) {
  let [changed, from] = ['', 0]
  for (const place of places.sort((a, b) => a - b)) {
    changed += code.slice(from, place) + text
    from = place
  }
  return changed + code.slice(from)
}

/**
 * Writes `{ ...a, b }` as `{ ...null, ...a, b }`, which means the same. V8 in Node 20 makes a hidden class for every single object that begins as a copy of
 * another and goes on: that takes microseconds, and whatever reads such objects is slow ever after. Lines stay as they are.
 */
function steadyShapes(code) {
  const places = []
  simple(parse(code, { ecmaVersion: 'latest', sourceType: 'module' }), {
    ObjectExpression({ start, properties }) {
      if (properties.length > 1 && properties[0].type === 'SpreadElement') places.push(start + 1)
    },
  })
  return inserted(code, ' ...null,', places)
}

/** Writes `importModule(x)` for `import(x)`, as kernel/thread/bundle.ts has it. */
function withoutImport(code) {
  const places = []
  simple(parse(code, { ecmaVersion: 'latest', sourceType: 'script', allowHashBang: true }), {
    ImportExpression: ({ start }) => void places.push(start + 'import'.length),
  })
  return inserted(code, 'Module', places)
}

/** One non-ASCII character, which esbuild leaves in comments and regular expressions, doubles the memory that each thread needs for the source. */
const asciiOnly = (code) => code.replace(/[\u0080-\uffff]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)

let failed = 0
await Promise.all(
  sources.map(async (file) => {
    const target = join(out, file.replace(/\.ts$/, '.js'))
    if (!stale(file, target)) return
    try {
      const { code, map } = await transform(readFileSync(file, 'utf8'), {
        loader: 'ts',
        format: 'esm',
        target: 'node20',
        sourcemap: 'external',
        sourcefile: relative(dirname(target), file),
        tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
      })
      mkdirSync(dirname(target), { recursive: true })
      writeFileSync(target, `${steadyShapes(code)}//# sourceMappingURL=${target.split('/').at(-1)}.map\n`)
      writeFileSync(`${target}.map`, map)
    } catch (error) {
      failed++
      console.error(String(error))
    }
  }),
)

if (failed) process.exit(1)

// The pool's entry is loaded by piscina, by its exports' names and seldom: it stays as it is. What containers run is one file each too.
const entries = [
  ...sources.filter((file) => dirname(file) === 'actors' && file !== 'actors/jobs.ts'),
  'src/node/runtime/drivers/process/agnhost/main.ts',
  'src/kernel/thread/bundle-entry.ts',
]
const { codeFileOf, writeCode } = await import('./dist/src/kernel/thread/bundle.js')
const isActor = (file) => dirname(file) === 'actors'
const newest = Math.max(...sources.filter((file) => !file.startsWith('test')).map((file) => statSync(file).mtimeMs))
await Promise.all(
  entries.map(async (file) => {
    const target = join(out, file.replace(/\.ts$/, '.cjs'))
    const module = join(out, file.replace(/\.ts$/, '.js'))
    if (existsSync(target) && statSync(target).mtimeMs >= newest && (!isActor(file) || existsSync(codeFileOf(target)))) return
    rmSync(codeFileOf(target), { force: true })
    try {
      await build({
        entryPoints: [module],
        outfile: target,
        bundle: true,
        platform: 'node',
        format: 'cjs',
        target: 'node20',
        // Piscina finds its worker beside itself; msgpackr's addon is native, and no native code runs in actors.
        external: ['piscina', 'msgpackr-extract'],
        define: { 'import.meta.url': 'bundleUrl' },
        banner: { js: "const bundleUrl = require('node:url').pathToFileURL(__filename).href" },
        sourcemap: 'linked',
        logLevel: 'error',
      })
      if (isActor(file)) {
        writeFileSync(target, asciiOnly(withoutImport(readFileSync(target, 'utf8'))))
        writeCode(resolve(target))
      }
    } catch {
      failed++
    }
  }),
)

// A file that is gone from the sources must not live on in dist/.
const kept = new Set(sources.map((file) => join(out, file.replace(/\.ts$/, '.js'))))
for (const dir of ['src', 'actors', 'test'].map((d) => join(out, d)).filter((d) => existsSync(d)))
  for (const file of readdirSync(dir, { recursive: true }).map((f) => join(dir, f)))
    if (file.endsWith('.js') && !kept.has(file)) {
      rmSync(file)
      rmSync(`${file}.map`, { force: true })
    }

// What `kubectl explain` prints: prose that is Kubernetes', taken from an installed package and not kept in the sources.
const descriptions = join(out, 'src/api/generated/descriptions.json.gz')
if (!existsSync(descriptions)) {
  mkdirSync(dirname(descriptions), { recursive: true })
  writeDescriptions(descriptions)
}

// For CommonJS: Node 20.19 and newer can require an ES module that awaits nothing at its top.
for (const path of ['src/index', 'src/jobs/simulator']) {
  const name = path.split('/').at(-1)
  mkdirSync(join(out, dirname(path)), { recursive: true })
  writeFileSync(join(out, `${path}.cjs`), `module.exports = require('./${name}.js')\n`)
  writeFileSync(join(out, `${path}.d.cts`), `export * from './${name}.js'\n`)
}

process.exitCode = failed ? 1 : 0
