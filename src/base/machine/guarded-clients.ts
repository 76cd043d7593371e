/** Writes the scripts that come first on a command's PATH, in place of a kubectl or helm that does not follow KUBECONFIG. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { pnpFlags } from '../node-flags.js'
import { posixShell } from '../shell.js'
import type { ClientName } from './client-trial.js'
import { isExecutable } from './host-tools.js'
import { Launchers } from './launchers.js'

const launchers = new Launchers('up')

/** Writes a client that prints `refusal` and fails, and returns its folder. The default folder is in the user's cache. */
export async function writeRefusingClient(name: ClientName, refusal: string, dir?: string): Promise<string> {
  const folder = launchers.directoryFor([name, refusal], dir)
  await writeClient(folder, name, `printf '%s\\n' ${posixShell.quote(refusal)} >&2\nexit 1\n`)
  return folder
}

/** Writes a client that runs the next one on the PATH with flags that select $KUBECONFIG, and returns its folder. */
export async function writeDirectingClient(name: ClientName): Promise<string> {
  const entry = [process.execPath, ...pnpFlags(process), fileURLToPath(new URL('./guarded-client-entry.js', import.meta.url))]
  const folder = launchers.directoryFor([name, entry])
  const words = [...entry, folder, name].map(posixShell.quote).join(' ')
  // The client replaces the script's process, so that it gets the signals that are sent to it.
  await writeClient(folder, name, `directed=$(NODE_OPTIONS= ${words} "$@") || exit\neval "$directed"\n`)
  return folder
}

async function writeClient(folder: string, name: ClientName, body: string): Promise<void> {
  if (process.platform === 'win32') throw new Error('Windows does not run shell scripts')
  await launchers.write(folder, { [name]: `${launchers.header}${body}` }, 'delete it')
  // A shell would skip the script, and run the next program on the PATH.
  if (!isExecutable(join(folder, name))) throw new Error(`The file system of "${folder}" does not run programs`)
}
