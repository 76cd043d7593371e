/** Bundles each actor, and the other programs that run as one CommonJS file. */
import { existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { crc32 } from 'node:zlib'
import { parse } from 'acorn'
import { simple } from 'acorn-walk'
import { build } from 'esbuild'
import { loadOnUse } from './libraries.mjs'
import { basename, bundling, compact, dirname, existing, forPackage, has, outputOf, sources, write } from './project.mjs'

export const simulator = existing('src/library/tasks/simulator.ts')

// Piscina loads actors/jobs.ts by its exports' names, so that one is not bundled.
export const programs = [
  ...sources.filter((file) => dirname(file) === 'actors' && file !== existing('actors/jobs.ts')),
  'src/kubernetes/node/runtime/drivers/process/agnhost/main.ts',
  simulator,
  'src/kernel/thread/bundle-entry.ts',
  'src/kernel/thread/shared-worker-entry.ts',
]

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

/** A thread loads one bundle, with V8's cached code, several times faster than a hundred modules. */
export async function bundleProgram(source) {
  const { writeCode } = await import('../../dist/src/kernel/thread/bundle.js')
  const { codeFileOf, readCodeCache } = await import('../../dist/src/kernel/thread/code-cache.js')
  const target = outputOf(source, '.cjs')
  const isActor = dirname(source) === 'actors'
  const runsInVm = isActor || source === simulator
  if (existsSync(target)) {
    // The cached code may be from another version of Node.
    if (isActor && !readCodeCache(codeFileOf(target), crc32(readFileSync(target)))) writeCode(resolve(target))
    return
  }
  if (runsInVm && has('--unbundled')) {
    write(target, `module.exports = require('./${basename(outputOf(source))}')\n`)
    if (isActor) writeCode(resolve(target))
    return
  }
  await build({
    ...bundling,
    ...compact,
    entryPoints: [outputOf(source)],
    outfile: target,
    // Only cri nodes and CSI drivers need these, and every kubelet would hold their source.
    ...(source === existing('actors/kubelet.ts') ? { external: [...bundling.external, '@grpc/grpc-js', 'protobufjs'] } : {}),
    // Runs with mutants do not use the bundle.
    ...(source === simulator ? { external: [...bundling.external, './patched.mjs'] } : {}),
    plugins: runsInVm ? [loadOnUse(dirname(target))] : [],
    format: 'cjs',
    define: { 'import.meta.url': 'bundleUrl' },
    banner: { js: "const bundleUrl = require('node:url').pathToFileURL(__filename).href, requireOnUse = require;" },
    sourcemap: forPackage ? false : 'linked',
  })
  if (!runsInVm) return
  write(target, withoutImport(readFileSync(target, 'utf8')))
  // The simulator's code would make the package much larger, so its first run writes that.
  if (isActor) writeCode(resolve(target))
}
