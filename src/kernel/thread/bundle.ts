/**
 * Runs an entry's bundle with a V8 code cache. A cluster starts two dozen threads, and compiling a bundle takes ten times as long as reading
 * its cache. The build's cache fits only the Node that made it, and lacks the functions that a running actor calls. So the first runs of
 * each bundle write one in the user's cache folder.
 */

import { isAscii } from 'node:buffer'
import { basename, dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'
import { isMainThread } from 'node:worker_threads'
import { crc32 } from 'node:zlib'
import { readBuiltFile } from './built-file.js'
import { codeFileOf, readCodeCache, writeCodeCache } from './code-cache.js'
import { setRegistrar } from './shared-worker.js'
import { UserCodeCache } from './user-code-cache.js'

export const isBundle = (entry: string): boolean => entry.endsWith('.cjs')

/**
 * The CommonJS module wrapper, with one extra parameter. Code run this way cannot use import(), so the build replaces it with
 * importModule().
 */
function wrapped(source: Buffer): string {
  const head = '(function (exports, require, module, __filename, __dirname, importModule) { '
  // Node keeps a large Latin-1 string outside the heap.
  return Buffer.concat([Buffer.from(head), source, Buffer.from('\n})')]).toString(isAscii(source) ? 'latin1' : 'utf8')
}

/** Later runs would add few functions, and every thread has to load all of them. */
const cachedRunsMax = 5

/** Most bundles need only Node's own modules, and node:module would load Node's ES module loader into each thread. */
function requireOf(file: string): (name: string) => unknown {
  return (name) => process.getBuiltinModule(name) ?? process.getBuiltinModule('node:module').createRequire(file)(name)
}

function evaluate(file: string, source: Buffer, cachedData?: Buffer, module = { exports: {} }): Script {
  const script = new Script(wrapped(source), { filename: file, ...(cachedData ? { cachedData } : {}) })
  const importModule = (specifier: string) => import(specifier)
  script.runInThisContext()(module.exports, requireOf(file), module, file, dirname(file), importModule)
  return script
}

/**
 * Runs a bundle as a CommonJS module. Actors that run different parts of it have their own `cacheName`. A spare thread may be terminated
 * unused, so it saves the code at once if it had to compile it.
 */
export function runBundle(file: string, cacheName?: string, { isSpare = false } = {}): Script {
  const source = readBuiltFile(file)
  const sourceCrc = crc32(source)
  const cacheOf = (name = basename(file, '.cjs')): UserCodeCache | undefined =>
    learnsCode() ? new UserCodeCache(file, name, sourceCrc) : undefined
  const userCache = cacheOf(cacheName)
  const own = userCache?.read()
  const cache = own ?? readCodeCache(codeFileOf(file), sourceCrc) ?? cacheOf()?.read()
  const script = evaluate(file, source, cache?.code)
  // V8 rejects a cache that was made with other flags.
  const isCached = cache !== undefined && !script.cachedDataRejected
  if (isSpare && !isCached) userCache?.write(() => ({ code: script.createCachedData(), runs: 0 }))
  const runs = own && isCached ? own.runs : 0
  if (userCache && runs < cachedRunsMax) saveAtExit(userCache, script, runs + 1, own?.runs ?? 0)
  return script
}

/** Of the threads that started from one cache, the one that added the most code wins. The others add theirs in later runs. */
function saveAtExit(userCache: UserCodeCache, script: Script, runs: number, runsAtStart: number): void {
  process.once('exit', (exitCode) => {
    // Saving would delay the restart of a crashed actor.
    if (exitCode !== 0) return
    userCache.write(() => {
      const code = script.createCachedData()
      const saved = userCache.read()
      return saved && saved.runs > runsAtStart && saved.code.length > code.length ? saved : { code, runs }
    })
  })
}

/** Runs an entry, given as a URL string. It is either a bundle or, like the tests' actors, an ES module. */
export async function runEntry(entry: string, { isSpare = false } = {}): Promise<void> {
  if (isBundle(entry)) runBundle(fileURLToPath(entry), undefined, { isSpare })
  else await import(entry)
}

/**
 * Loads the bundle without starting an actor, and writes its code cache, including the functions that ran.
 * @public build.mjs imports it from dist/, where knip cannot follow it before the first build.
 */
export function writeCode(file: string): void {
  setRegistrar(() => {})
  const source = readBuiltFile(file)
  const script = evaluate(file, source)
  writeCodeCache(codeFileOf(file), crc32(source), () => ({ code: script.createCachedData(), runs: 0 }))
}

export interface LoadedBundle<Exports> {
  readonly exports: Exports
  /** Caches the functions that have run so far. Only the first call has an effect. */
  saveCode(): void
}

/** Loads a bundle in a job thread. Such a thread is terminated, so it cannot save its code when it exits. */
export function loadBundle<Exports>(file: string): LoadedBundle<Exports> {
  const source = readBuiltFile(file)
  let userCache = learnsCode() ? new UserCodeCache(file, basename(file, '.cjs'), crc32(source)) : undefined
  const cache = userCache?.read()
  const module = { exports: {} }
  const script = evaluate(file, source, cache?.code, module)
  const runs = cache && !script.cachedDataRejected ? cache.runs : 0
  return {
    exports: module.exports as Exports,
    saveCode() {
      if (runs < cachedRunsMax) userCache?.write(() => ({ code: script.createCachedData(), runs: runs + 1 }))
      userCache = undefined
    },
  }
}

/** An actor in its own process has other V8 flags than the threads. Cached functions have no coverage counters. */
const learnsCode = (): boolean => !isMainThread && !process.env['NODE_DISABLE_COMPILE_CACHE'] && !process.env['NODE_V8_COVERAGE']
