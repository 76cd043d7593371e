/**
 * Module hooks that limit a submission's imports to `node:assert`, `troupe/actors`, its own files and packages. They work as synchronous
 * hooks and in Node's hooks thread.
 *
 * A submission's module has `?copy=N` in its URL, from importUserModule(), and so does every file that it imports. It therefore never gets
 * a module that the grader or the lab has loaded, and its imports have the same limits.
 */
import { sep } from 'node:path'
import { fileURLToPath } from 'node:url'

interface Resolved {
  readonly url: string
}

interface Loaded {
  readonly format?: string | null
}

type Result<T> = T | Promise<T>

const actorsUrl = new URL('./submission-actors.js', import.meta.url).href
/** Any other format, such as CommonJS with its require(), could load modules without these limits. */
const formats = ['module', 'module-typescript', 'json']
let ownPaths: readonly string[] = []

/** `paths` are the real paths of the submission's files and folders. */
export function initialize(paths: readonly string[]): void {
  ownPaths = paths
}

const copyOf = (url: string | undefined): string | null => (url?.startsWith('file:') ? new URL(url).searchParams.get('copy') : null)

const andThen = <T>(result: Result<T>, next: (value: T) => T): Result<T> => (result instanceof Promise ? result.then(next) : next(result))

function isImportable(url: URL): boolean {
  if (url.protocol !== 'file:') return false
  const path = fileURLToPath(url)
  return path.split(sep).includes('node_modules') || ownPaths.some((own) => path === own || path.startsWith(own + sep))
}

const refusal = (specifier: string): Error =>
  new Error(`Cannot import "${specifier}": a submission can import only its own files, packages, node:assert and troupe/actors`)

export function resolve(
  specifier: string,
  context: { readonly parentURL?: string },
  nextResolve: (specifier: string, context: object) => Result<Resolved>,
): Result<Resolved & { readonly shortCircuit?: boolean }> {
  const copy = copyOf(context.parentURL)
  if (copy === null || /^(node:)?assert(\/strict)?$/.test(specifier)) return nextResolve(specifier, context)
  if (specifier === 'troupe/actors') return { url: actorsUrl, shortCircuit: true }
  if (/^troupe(\/|$)/.test(specifier)) throw refusal(specifier)
  return andThen(nextResolve(specifier, context), (resolved) => {
    const url = new URL(resolved.url)
    if (!isImportable(url)) throw refusal(specifier)
    url.search = new URLSearchParams({ copy }).toString()
    return { ...resolved, url: url.href }
  })
}

export function load(url: string, context: object, nextLoad: (url: string, context: object) => Result<Loaded>): Result<Loaded> {
  if (copyOf(url) === null) return nextLoad(url, context)
  return andThen(nextLoad(url, context), (loaded) => {
    if (formats.includes(loaded.format ?? '')) return loaded
    throw new Error(`Cannot import ${fileURLToPath(url)}: a submission can have only ES modules and JSON files. Use import and export`)
  })
}
