/** Gives a command a pod's service account files, in a mount namespace of its own. The machine's /var/run does not change. */
import { execFile } from 'node:child_process'
import { mkdir, readdir, realpath, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { messageOf } from '../../../base/errors.js'
import type { Wrapper } from '../../operator/command-host.js'
import { invalidOption } from '../../options.js'
import type { Gateway } from '../../ports.js'

/** A folder replaces /var/run. The original is mounted inside it, and links lead to its entries, such as the resolver's files. */
const mountScript = 'mount -n --rbind "$2" "$1/.host" && mount -n --rbind "$1" "$2" && shift 2 && exec "$@"'

/** Throws 'InvalidOption' if this machine does not allow the namespaces. */
export async function inCluster({ kubeconfigPath, access }: Gateway, namespace: string): Promise<Wrapper> {
  const [folder, run] = [`${kubeconfigPath}.run`, await realpath('/var/run')]
  const account = join(folder, 'secrets/kubernetes.io/serviceaccount')
  for (const path of [account, join(folder, '.host')]) await mkdir(path, { recursive: true, mode: 0o700 })
  for (const name of await readdir(run)) if (!['secrets', '.host'].includes(name)) await symlink(`.host/${name}`, join(folder, name))
  for (const [name, text] of Object.entries({ token: access.token, 'ca.crt': access.ca, namespace }))
    await writeFile(join(account, name), text, { mode: 0o600 })
  const [uid, gid] = [process.getuid?.(), process.getgid?.()]
  // Only root of a user namespace may mount. A second one gives the command the user's own ids back.
  const args = [uid === 0 ? '-m' : '-Urm', 'sh', '-c', mountScript, 'sh', folder, run]
  if (uid !== 0) args.push('unshare', `--map-user=${uid}`, `--map-group=${gid}`, '--')
  await promisify(execFile)('unshare', [...args, 'true']).catch((error) => {
    const cause = error.stderr?.trim() || messageOf(error)
    throw invalidOption(`inCluster needs util-linux 2.36 and a private mount namespace, which failed: ${cause}. Run "troupe doctor"`)
  })
  return { prefix: ['unshare', ...args], env: { KUBERNETES_SERVICE_HOST: access.host, KUBERNETES_SERVICE_PORT: String(access.port) } }
}
