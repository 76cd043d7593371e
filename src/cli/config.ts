/** Reads `troupe up --config`: Troupe's own file or kind's, from a path or from standard input. */

import { type ConfigFile, readConfigFile } from '../cluster/config/config-file.js'
import { readTextFile, readTextStream } from '../kubernetes/client/drivers/user-file.js'
import { fileError, readDocument } from '../kubernetes/flags/document.js'
import { isBackgroundProcess } from './detach.js'
import { topLevelOptionsOf, withListsOf } from './program/cluster-flags.js'

export interface Config<Flags> {
  readonly file: ConfigFile
  readonly flags: Flags
  /** The file's text. A pipe can be read only once, so the background process of --detach gets this text on its standard input. */
  readonly text?: string
  /** The fields of a kind file that have no effect without the system add-on. */
  readonly metricsFields?: readonly string[]
}

/** Reads the file, or standard input for "-". The returned `name` names the source in messages. Throws 'FileUnusable'. */
export async function readConfigText(path: string): Promise<{ name: string; text: string }> {
  const name = path === '-' ? 'standard input' : path
  const isPiped = path === '-' || isBackgroundProcess()
  const text = isPiped ? await readTextStream(name, process.stdin, 16) : readTextFile(path, { role: '--config' })
  // Empty input usually means that the command before the pipe failed.
  if (path === '-' && text.trim() === '') throw fileError(name, 'it is empty')
  return { name, text }
}

/** Reads and parses the file, translates it if it is kind's, and prints its warnings. Throws 'FileUnusable'. */
export async function readConfig<Flags extends object>(path: string, flags: Flags): Promise<Config<Flags>> {
  const { name, text } = await readConfigText(path)
  const fields = readDocument(name, text, 'text')
  if (!('kind' in fields || 'apiVersion' in fields)) return { file: readConfigFile(name, text), flags, text }
  const { translateKindFile } = await import('./kind/config/translate.js')
  const { options, warnings, metricsFields } = translateKindFile(name, text, await topLevelOptionsOf(flags))
  if (!isBackgroundProcess()) for (const warning of warnings) process.stderr.write(`Warning: ${warning}\n`)
  return { file: options, flags: withListsOf(options, flags), text, metricsFields }
}
