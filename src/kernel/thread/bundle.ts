/**
 * Runs an entry's bundle with the code that V8 made of it at build time: a cluster starts two dozen threads, and compiling takes each of them
 * ten times as long as reading that. Without a usable cache, the bundle is compiled.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'
import { becomeCarrier } from './carrier.js'
import { readCodeCache, writeCodeCache } from './code-cache.js'

/** Whether an entry is a bundle and not a module. */
export const isBundle = (entry: string): boolean => entry.endsWith('.cjs')

/**
 * As around every CommonJS module, with one parameter more: code that is run this way cannot import(), so the build has written
 * importModule() for that.
 */
const wrapped = (code: string): string => `(function (exports, require, module, __filename, __dirname, importModule) { ${code}\n})`

/** Runs this file as a CommonJS module. */
export function runBundle(file: string): Script {
  const source = readFileSync(file)
  const cachedData = readCodeCache(file, source)
  const script = new Script(wrapped(source.toString()), { filename: file, ...(cachedData ? { cachedData } : {}) })
  const module = { exports: {} }
  const importModule = (specifier: string) => import(specifier)
  script.runInThisContext()(module.exports, createRequire(file), module, file, dirname(file), importModule)
  return script
}

/** Runs an entry, given as the text of a URL: a bundle, or a module as the tests' actors are. */
export async function runEntry(entry: string): Promise<void> {
  if (isBundle(entry)) runBundle(fileURLToPath(entry))
  else await import(entry)
}

/** For the build: writes what V8 makes of the bundle, and of the functions that run while it is loaded. No actor starts. */
export function writeCode(file: string): void {
  becomeCarrier(() => {})
  writeCodeCache(file, runBundle(file).createCachedData())
}
