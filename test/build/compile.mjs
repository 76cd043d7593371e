/** Compiles each .ts file to one .js file. */
import { readFileSync } from 'node:fs'
import { transform } from 'esbuild'
import { versionOf } from './inputs.mjs'
import { grpcBundle } from './libraries.mjs'
import { basename, dirname, existing, forPackage, outputOf, relative, sources, write } from './project.mjs'
import { realTimeGlobals, realTimeSource } from './real-time.mjs'
import { mustReplace } from './replacement.mjs'
import { lastBuild, outputVersionOf } from './stamp.mjs'

const etcdClientSource = existing('src/store/etcd/drivers/client.ts')
const tapSource = 'test/support/tap.ts'

export async function transpile(source, typeScript) {
  const target = outputOf(source)
  if (source.startsWith('src/') && /^export let /m.test(typeScript))
    throw new Error(`${source} exports a variable, whose changes commonjs-loader.cjs would not pass on. Export a function instead.`)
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
  if (source !== tapSource) text = text.replace(/^(import .+ from )"tap"/m, `$1"./${relative(dirname(target), outputOf(tapSource))}"`)
  if (usesRealTime && code.includes('__realTime.'))
    text += `import { realTime as __realTime } from "./${relative(dirname(target), outputOf(realTimeSource))}";\n`
  return { code: text, map }
}

/**
 * For each source, the size and times of it and its output at the last compilation. If merging into chunks has replaced the output with a
 * re-export, they differ, and it is compiled again.
 */
export const compiledModules = Object.fromEntries(sources.map((source) => [source, lastBuild.modules[source]]))

export async function compile(source) {
  const target = outputOf(source)
  const version = versionOf(source)
  const versions = () => `${version}, ${outputVersionOf(target)}`
  if (compiledModules[source] === versions()) return
  const { code, map } = await transpile(source, readFileSync(source, 'utf8'))
  write(target, map ? `${code}//# sourceMappingURL=${basename(target)}.map\n` : code)
  if (map) write(`${target}.map`, map)
  compiledModules[source] = versions()
}
