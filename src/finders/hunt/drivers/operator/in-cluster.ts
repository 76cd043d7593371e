/** Gives a command a pod's service account files and host name, in namespaces of its own. The machine's /var/run does not change. */

import { execFile } from 'node:child_process'
import { mkdir, readdir, readFile, realpath, symlink, writeFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { messageOf } from '../../../../base/errors.js'
import type { Wrapper } from '../../operator/command-host.js'
import type { PodIdentity } from '../../operator/own-pods.js'
import { invalidOption } from '../../options.js'
import type { Gateway } from '../../ports.js'

/** A folder replaces /var/run. The original is mounted inside it, and links lead to its entries, such as the resolver's files. */
const mountScript = 'mount -n --rbind "$2" "$1/.host" && mount -n --rbind "$1" "$2"'
/** The name changes only if it can be made to resolve. */
const nameScript = 'mount -n --bind "$1/.hosts" /etc/hosts && { hostname "$3" || echo "$3" > /proc/sys/kernel/hostname; } 2> /dev/null'
const script = `${mountScript} || exit; ${nameScript}; shift 3; exec "$@"`

/** Shells and containers set HOSTNAME to the machine's name, which is no choice of the user. */
export const inheritedVariables = (): NodeJS.ProcessEnv => ({
  ...process.env,
  ...(process.env['HOSTNAME'] === hostname() && { HOSTNAME: undefined }),
})

/** Throws 'InvalidOption' if this machine does not allow the namespaces. */
export async function inCluster({ kubeconfigPath, access }: Gateway, pod: PodIdentity, notes: Set<string>): Promise<Wrapper> {
  const folder = `${kubeconfigPath}.run`
  const run = await realpath('/var/run')
  const account = join(folder, 'secrets/kubernetes.io/serviceaccount')
  for (const path of [account, join(folder, '.host')]) await mkdir(path, { recursive: true, mode: 0o700 })
  for (const name of await readdir(run))
    if (!['secrets', '.host', '.hosts'].includes(name)) await symlink(`.host/${name}`, join(folder, name))
  for (const [name, text] of Object.entries({ token: access.token, 'ca.crt': access.ca, namespace: pod.namespace }))
    await writeFile(join(account, name), text, { mode: 0o600 })
  await writeFile(join(folder, '.hosts'), `${await readFile('/etc/hosts', 'utf8').catch(() => '')}\n127.0.0.1 ${pod.name}\n`)
  const uid = process.getuid?.()
  const gid = process.getgid?.()
  // Only root of a user namespace may mount. A second one gives the command the user's own ids back.
  const args = [uid === 0 ? '-mu' : '-Urmu', 'sh', '-c', script, 'sh', folder, run, pod.name]
  if (uid !== 0) args.push('unshare', `--map-user=${uid}`, `--map-group=${gid}`, '--')
  const { stdout } = await promisify(execFile)('unshare', [...args, 'uname', '-n']).catch((error) => {
    const cause = error.stderr?.trim() || messageOf(error)
    throw invalidOption(`inCluster needs util-linux 2.36 and a private mount namespace, which failed: ${cause}. Run "troupe doctor"`)
  })
  if (stdout.trim() !== pod.name)
    notes.add("The operator has the machine's host name: changing it needs /etc/hosts and the hostname program.")
  return {
    prefix: ['unshare', ...args],
    env: { ...pod.env, KUBERNETES_SERVICE_HOST: access.host, KUBERNETES_SERVICE_PORT: String(access.port) },
  }
}
