/** Reads the flags with which Node was started, for the threads and processes that need some of them. */

const unquote = (word: string): string => word.replace(/"((?:\\.|[^"\\])*)"/g, (_, text: string) => text.replace(/\\(.)/g, '$1'))

/** The words of NODE_OPTIONS, then Node's own arguments. */
export const nodeFlags = (nodeOptions: string, execArgv: readonly string[]): string[] => [
  ...(nodeOptions.match(/(?:"(?:\\.|[^"\\])*"|[^\s"])+/g) ?? []).map(unquote),
  ...execArgv,
]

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
  return [...new Set(flags)]
}
