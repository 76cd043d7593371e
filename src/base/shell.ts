/** Writes command lines for a shell, such as those that Troupe prints for pasting. */

export interface Shell {
  /** The text as one argument, always in quotes. */
  quote(text: string): string
  /** The text as one argument, in quotes only if it needs them. */
  word(text: string): string
  /** A command that sets an environment variable for the commands after it. */
  setVariable(name: string, value: string): string
}

/** sh, bash, zsh and fish. Inside fish's single quotes, a backslash escapes a quote or another backslash. */
export const posixShell: Shell = {
  quote: (text) => `'${text.replace(/'|\\(?=['\\]|$)/g, "'\\$&'")}'`,
  word: (text) => (/^(?![=%])[\w@%+=:,./-]+$/.test(text) ? text : posixShell.quote(text)),
  setVariable: (name, value) => `export ${name}=${posixShell.word(value)}`,
}

/** Typographic quotes end a string too, and a word with one leading dash is split at a dot or a colon. */
const powerShell: Shell = {
  quote: (text) => `'${text.replace(/['\u2018-\u201b]/g, '$&$&')}'`,
  word: (text) => (/^(?!-[^-])[\w+=:./\\-]+$/.test(text) ? text : powerShell.quote(text)),
  setVariable: (name, value) => `$env:${name} = ${powerShell.quote(value)}`,
}

/** %cd:~,% expands to nothing, and ends whatever variable name the percent sign before it could start. */
const escapePercent = (text: string): string => text.replaceAll('%', '%%cd:~,%')

/**
 * A word stays text in cmd.exe, in a batch file that passes on %*, and in the program's C runtime. A doubled quote keeps cmd.exe inside
 * its quotes.
 */
export const cmdShell: Shell = {
  quote: (text) => `"${escapePercent(text.replace(/\\+(?="|$)|"/g, '$&$&'))}"`,
  word: (text) => (/^[\w./:@+-]+$/.test(text) ? text : cmdShell.quote(text)),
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
  // cmd.exe sets PROMPT, but npm runs everything through it. PowerShell adds the user's own modules to its search path.
  const isUnderPowerShell = USERPROFILE !== undefined && PSModulePath.includes(USERPROFILE)
  return PROMPT && !isUnderPowerShell ? cmdShell : powerShell
}
