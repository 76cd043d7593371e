/** Compiles each .ts file to one .js file. */
import { readFileSync, rmSync } from 'node:fs'
import { transform } from 'esbuild'
import { hasChunks, isStub } from './chunks.mjs'
import { grpcBundle } from './libraries.mjs'
import {
  basename,
  dirname,
  existing,
  filesIn,
  forPackage,
  modifiedAt,
  outputOf,
  relative,
  scriptModifiedAt,
  sources,
  studySiteAssets,
  write,
} from './project.mjs'
import { realTimeGlobals, realTimeSource } from './real-time.mjs'
import { mustReplace } from './replacement.mjs'

const etcdClientSource = existing('src/etcd/drivers/client.ts')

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
  if (usesRealTime && code.includes('__realTime.'))
    text += `import { realTime as __realTime } from "./${relative(dirname(target), outputOf(realTimeSource))}";\n`
  return { code: text, map }
}

export async function compile(source) {
  const target = outputOf(source)
  if (modifiedAt(target) >= Math.max(modifiedAt(source), scriptModifiedAt) && (hasChunks() || !isStub(target))) return
  const { code, map } = await transpile(source, readFileSync(source, 'utf8'))
  write(target, map ? `${code}//# sourceMappingURL=${basename(target)}.map\n` : code)
  if (map) write(`${target}.map`, map)
}

export function removeOrphans() {
  const kept = new Set(sources.map((source) => outputOf(source)))
  for (const file of ['dist/src', 'dist/actors', 'dist/test'].flatMap(filesIn))
    if (/\.js(\.map)?$/.test(file) && !kept.has(file.replace(/\.map$/, '')) && !file.startsWith(studySiteAssets)) rmSync(file)
}
