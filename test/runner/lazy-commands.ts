/** `troupe` loads a command's code only when it runs that command. So a test reaches that code only if something names the command. */

const definitions = 'src/cli/program/'

/** These commands have aliases, so a test can run them without their names. */
export const aliasedCommands = ['delete', 'list']

/** The output of these has every command's name, and a test may run what it reads there. */
const listingCommands = ['help', 'complete', 'completion']

export const isCommandCode = (path: string): boolean => path.startsWith('src/cli/commands/')

/** Whether the file defines commands, and imports their code only with `import()`. */
export const loadsLazily = (file: string, code: string): boolean => file.startsWith(definitions) && !/from '\.\.\/commands\//.test(code)

/** The top-level commands that a file defines. The result is empty if a name is not a literal, or if the file passes `program` on. */
export function commandsDefinedIn(code: string): string[] {
  const names = [...code.matchAll(/\bprogram\s*\.command\('([\w-]+)'/g)].map(([, name]) => name)
  const uses = code.match(/\bprogram\b(?=\s*[.,)])/g) ?? []
  return uses.length === names.length ? names : []
}

/** The words with which a file can run a command: any word of a test, and in the product a printed command or an argument. */
export function wordsIn(file: string, code: string): string[] {
  if (file.startsWith(definitions)) return []
  if (!/^(src|actors)\//.test(file)) {
    const readsDefinitions = code.includes(definitions)
    return readsDefinitions ? listingCommands : (code.replace(/from '.*'|\\[nt]/g, ' ').match(/(?<![.\w])[a-z]+\b/g) ?? [])
  }
  const printed = [...code.matchAll(/\btroupe ([a-z]+)/g)]
  const passed = /process\.(execPath|argv)|main\.js/.test(code) ? code.matchAll(/'([a-z]+)'/g) : []
  return [...printed, ...passed].map(([, word]) => word).filter((word) => !listingCommands.includes(word))
}

export const canRun = (commands: readonly string[], words: ReadonlySet<string>): boolean =>
  commands.some((name) => words.has(name) || aliasedCommands.includes(name)) || listingCommands.some((name) => words.has(name))
