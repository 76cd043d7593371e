/**
 * Detects two environments in which Troupe cannot run: a bundle, and a test runner's imitation of a browser, such as jsdom. Without these
 * checks, Troupe would fail there with an error that does not show the cause.
 */
import { CodedError } from '../errors.js'
import { requireNode } from '../require-node.js'

declare const __webpack_require__: unknown

export const bundledError = (): CodedError =>
  new CodedError(
    'PackageBundled',
    'Troupe cannot run from a bundle, because its threads load the files of its package. Keep "troupe" and its subpaths external, and ' +
      'install it where the program runs.\n' +
      '  esbuild: --external:troupe\n' +
      "  webpack: externals: [/^troupe(\\/|$)/], externalsType: 'node-commonjs'\n" +
      '  Rollup:  external: [/^troupe(\\/|$)/]',
  )

export const browserError = (): CodedError =>
  new CodedError(
    'NodeRequired',
    'Troupe needs the test environment "node". This one lacks or replaces globals of Node.js, as jsdom and happy-dom do. ' +
      'Start the test file with this comment:\n' +
      '  Jest:   /** @jest-environment troupe/jest-environment */ or /** @jest-environment node */\n' +
      '  Vitest: // @vitest-environment node',
  )

/** Returns the URL at which one of the package's files should be. Returns undefined in a CommonJS bundle, where a module has no URL. */
export function packageFile(): URL | undefined {
  try {
    return new URL('../../kernel/thread/bundle-entry.cjs', import.meta.url)
  } catch {
    return undefined
  }
}

/** Throws 'PackageBundled' if this code runs from a bundle. It reads no file, because a test may have mocked the file system. */
export function requireUnbundled(): void {
  // webpack needs its own check, because it keeps the URL that each module had before it was bundled.
  const isWebpack = typeof __webpack_require__ === 'function'
  if (isWebpack || !packageFile()?.pathname.endsWith('/dist/src/kernel/thread/bundle-entry.cjs')) throw bundledError()
}

/** Throws 'NodeRequired' if a test environment has replaced the global Uint8Array or AbortSignal with one that Node does not use. */
export function requireNodeGlobals(): void {
  if (!('document' in globalThis)) return
  if (!(Buffer.alloc(0) instanceof Uint8Array)) throw browserError()
  try {
    process.getBuiltinModule('node:events').setMaxListeners(0, new AbortController().signal)
  } catch {
    throw browserError()
  }
}

/** Throws unless Troupe can start threads here: it needs a supported runtime, no bundle and Node's own globals. */
export function requireThreads(): void {
  requireNode(process.versions)
  requireUnbundled()
  requireNodeGlobals()
}
