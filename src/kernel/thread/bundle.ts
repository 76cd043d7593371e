/**
 * Runs an entry's bundle with a V8 code cache made at build time. A cluster starts two dozen threads, and compiling a bundle takes ten
 * times as long as reading its cache. Without a usable cache, the bundle is compiled.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'
import { readCodeCache, writeCodeCache } from './code-cache.js'
import { setRegistrar } from './shared-worker.js'

export const isBundle = (entry: string): boolean => entry.endsWith('.cjs')

/**
 * The CommonJS module wrapper, with one extra parameter. Code run this way cannot use import(), so the build replaces it with
 * importModule().
 */
const wrapped = (code: string): string => `(function (exports, require, module, __filename, __dirname, importModule) { ${code}\n})`

/** Runs a bundle as a CommonJS module. */
export function runBundle(file: string): Script {
  const source = readFileSync(file)
  const cachedData = readCodeCache(file, source)
  const script = new Script(wrapped(source.toString()), { filename: file, ...(cachedData ? { cachedData } : {}) })
  const module = { exports: {} }
  const importModule = (specifier: string) => import(specifier)
  script.runInThisContext()(module.exports, createRequire(file), module, file, dirname(file), importModule)
  return script
}

/** Runs an entry, given as a URL string. It is either a bundle or, like the tests' actors, an ES module. */
export async function runEntry(entry: string): Promise<void> {
  if (isBundle(entry)) runBundle(fileURLToPath(entry))
  else await import(entry)
}

/**
 * Loads the bundle without starting an actor, and writes its code cache, including the functions that ran.
 * @public build.mjs imports it from dist/, where knip cannot follow it before the first build.
 */
export function writeCode(file: string): void {
  setRegistrar(() => {})
  writeCodeCache(file, runBundle(file).createCachedData())
}
