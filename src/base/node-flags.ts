/** Reads the flags with which Node was started, for the threads and processes that need some of them. */

const unquote = (word: string): string => word.replace(/"((?:\\.|[^"\\])*)"/g, (_, text: string) => text.replace(/\\(.)/g, '$1'))

/** The words of NODE_OPTIONS, then Node's own arguments. */
export const nodeFlags = (nodeOptions: string, execArgv: readonly string[]): string[] => [
  ...(nodeOptions.match(/(?:"(?:\\.|[^"\\])*"|[^\s"])+/g) ?? []).map(unquote),
  ...execArgv,
]

/**
 * Yarn's loader takes milliseconds for each module, and a simulation has hundreds. These hooks run first, and handle Troupe's own
 * files, which are not zipped (`preferUnplugged`). They are a data URL because this module is also part of bundles.
 */
const ownImportsHook = `import { readFileSync } from 'node:fs'
const isOwn = (url) => url?.includes('/node_modules/troupe/dist/') && /[.]m?js$/.test(url)
export const resolve = (path, context, next) =>
  path.startsWith('.') && isOwn(context.parentURL) ? { url: new URL(path, context.parentURL).href, shortCircuit: true } : next(path, context)
export const load = (url, context, next) =>
  isOwn(url) ? { format: 'module', source: readFileSync(new URL(url)), shortCircuit: true } : next(url, context)`

interface Process {
  readonly env: Readonly<Record<string, string | undefined>>
  readonly execArgv: readonly string[]
}

/**
 * The flags that load Yarn's Plug'n'Play, without which a thread or process finds no dependency. Other loaders and a debugger's flags
 * are left out.
 */
export function pnpFlags({ env, execArgv }: Process): string[] {
  const words = nodeFlags(env['NODE_OPTIONS'] ?? '', execArgv)
  const flags = words.flatMap((word, i) => {
    const [, name, value = words[i + 1] ?? ''] = /^(-r|--require|--import|--(?:experimental-)?loader)(?:=(.*))?$/.exec(word) ?? []
    return name && /(^|[/\\])\.pnp\.(c?js|loader\.mjs)$/.test(value) ? [`${name === '-r' ? '--require' : name}=${value}`] : []
  })
  if (!flags.some((flag) => flag.endsWith('.mjs'))) return [...new Set(flags)]
  return [...new Set(flags), `--experimental-loader=data:text/javascript,${encodeURIComponent(ownImportsHook)}`]
}

/** V8's heap flags hold for the whole process, and win over the limit that a worker thread is given. */
export function heapLimitWarning({ env, execArgv }: Process): string | undefined {
  const flag = nodeFlags(env['NODE_OPTIONS'] ?? '', execArgv).findLast((word) => /^--max[-_](old[-_]space|heap)[-_]size/.test(word))
  if (!flag || flag.endsWith('=0')) return undefined
  return `Node's ${flag} replaces the heap limit of every actor's thread, so an actor that fills its heap is not given a larger one`
}
