/**
 * Runs in a script of guarded-clients.ts, and prints the shell command that the script then executes. Its arguments are the script's
 * folder, the client's name, and the client's arguments.
 */
import { delimiter } from 'node:path'
import { posixShell } from '../shell.js'
import { isKubectlPlugin, refusalOf, whyNoPlugin, withAllFlags } from './client-flags.js'
import type { ClientName } from './client-trial.js'

const [folder, ...command] = process.argv.slice(2)
const name = command[0] as ClientName
const { KUBECONFIG: kubeconfig = '', PATH: path = '' } = process.env

function findObstacle(): string | undefined {
  if (isKubectlPlugin(name, command)) return whyNoPlugin
  return kubeconfig === '' || kubeconfig.includes(delimiter) ? 'it needs --kubeconfig, but KUBECONFIG does not name one file' : undefined
}

const obstacle = findObstacle()
if (obstacle) {
  process.stderr.write(`${refusalOf(name, name, obstacle)}\n`)
  process.exitCode = 1
} else {
  // A launcher may look for the real program on the PATH, where it must not find the script again.
  const otherFolders = path.split(delimiter).filter((one) => one !== folder)
  const words = withAllFlags(name, command, kubeconfig).map(posixShell.quote)
  process.stdout.write(`${posixShell.setVariable('PATH', otherFolders.join(delimiter))}; exec ${words.join(' ')}`)
}
