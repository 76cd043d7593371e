/** Writes command lines for a shell, such as those that Troupe prints for pasting. */

export interface Shell {
  /** The text as one argument, always in quotes. */
  quote(text: string): string
  /** The text as one argument, in quotes only if it needs them. */
  word(text: string): string
  /** A command that sets an environment variable for the commands after it. */
  setVariable(name: string, value: string): string
}

/** A single quote, or a backslash that fish would read as an escape: one before a quote, another backslash or the closing quote. */
const posixSpecial = /'|\\(?=['\\]|$)/g
/** zsh expands a leading =, and fish a leading %. */
const posixPlainWord = /^(?![=%])[\w@%+=:,./-]+$/

/** sh, bash, zsh and fish. A special character is written outside the quotes, after a backslash: it's becomes 'it'\''s'. */
export const posixShell: Shell = {
  quote: (text) => `'${text.replace(posixSpecial, (character) => `'\\${character}'`)}'`,
  word: (text) => (posixPlainWord.test(text) ? text : posixShell.quote(text)),
  setVariable: (name, value) => `export ${name}=${posixShell.word(value)}`,
}

const doubled = (text: string): string => text + text

/** Typographic single quotes end a string too. */
const powerShellQuotes = /['\u2018-\u201b]/g
/** A word with one leading dash needs quotes, because PowerShell would split it at a dot or a colon. */
const powerShellPlainWord = /^(?!-[^-])[\w+=:./\\-]+$/

/** A quote is doubled: it's becomes 'it''s'. */
const powerShell: Shell = {
  quote: (text) => `'${text.replace(powerShellQuotes, doubled)}'`,
  word: (text) => (powerShellPlainWord.test(text) ? text : powerShell.quote(text)),
  setVariable: (name, value) => `$env:${name} = ${powerShell.quote(value)}`,
}

/** cmd.exe expands %NAME% even in quotes. To prevent that, each percent sign is followed by %cd:~,%, an empty substring of %cd%. */
const escapePercent = (text: string): string => text.replaceAll('%', '%%cd:~,%')

/** A double quote, or the backslashes that a program's C runtime would read as escapes: those before a quote or the closing quote. */
const cmdSpecial = /\\+(?="|$)|"/g
const cmdPlainWord = /^[\w./:@+-]+$/

/**
 * An argument is parsed by cmd.exe, again by a batch file that passes on %*, and then by the program. A quote is doubled, because \"
 * would end the quoted text for cmd.exe: a"b becomes "a""b".
 */
const cmdShell: Shell = {
  quote: (text) => `"${escapePercent(text.replace(cmdSpecial, doubled))}"`,
  word: (text) => (cmdPlainWord.test(text) ? text : cmdShell.quote(text)),
  setVariable: (name, value) => `set "${name}=${escapePercent(value)}"`,
}

interface Process {
  readonly platform: string
  readonly env: Readonly<Record<string, string | undefined>>
}

/** The shell from which the user most likely started this process. */
export function shellOf({ platform, env }: Process): Shell {
  const { SHELL = '', MSYSTEM, PROMPT, PSModulePath = '', USERPROFILE } = env
  if (/(^|[\\/])(pwsh|powershell)(\.exe)?$/i.test(SHELL)) return powerShell
  if (/(^|[\\/])cmd(\.exe)?$/i.test(SHELL)) return cmdShell
  if (platform !== 'win32' || SHELL || MSYSTEM) return posixShell
  // PROMPT shows that cmd.exe is a parent, but npm starts one from PowerShell too. Only PowerShell adds the user's folder to PSModulePath.
  const isUnderPowerShell = USERPROFILE !== undefined && PSModulePath.includes(USERPROFILE)
  return PROMPT && !isUnderPowerShell ? cmdShell : powerShell
}
