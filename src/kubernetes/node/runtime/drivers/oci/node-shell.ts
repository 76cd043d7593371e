/**
 * Prepares `troupe node exec`. The command runs in the runtime server's user and PID namespaces and in the node's network namespace, so it
 * owns the files of all containers, and ends with the cluster. Its root is a private set of mounts that shows the node's files.
 */
import { randomUUID } from 'node:crypto'
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { findTool } from '../../../../../base/machine/host-tools.js'
import { readMounts } from '../../../../../base/machine/mounts.js'
import { pnpFlags } from '../../../../../base/node-flags.js'
import { isAtOrBelow } from '../../../../../base/node-mappings.js'
import { posixShell } from '../../../../../base/shell.js'
import type { NodeShellRequest } from '../../protocol.js'
import { isWithin } from '../mount-points.js'
import { type RootLayer, rootLayersOf } from '../node-files.js'
import { lookAt } from '../placeholders.js'
import { shellWords } from './engine.js'
import type { Host } from './host.js'

/** Holds the node's own programs, which take the place of the machine's. */
const toolsPath = '/run/troupe/bin'

/** Programs of kind's node image, with the reason why the machine's own must not run in their place. */
const missingPrograms: Readonly<Record<string, string>> = {
  'ctr containerd': 'nodes run no containerd. Load images with "kind load" or "troupe image import", and list them with "crictl images"',
  'systemctl service journalctl':
    'nodes run no systemd. "troupe kill kubelet-NODE" restarts a kubelet, and "troupe logs" prints its log. A changed hosts.toml needs no restart',
  'kubeadm kubelet': 'the control plane and the kubelets are actors of Troupe. Configure them when the cluster is created',
  kubectl: 'they have no kubeconfig. Run kubectl on this machine',
  'mount umount': 'a mount would end with this command, and no pod would see it. Use extraMounts or --node-mount',
  'apt apt-get dpkg': "nodes have this machine's programs, so install the package there",
  'update-ca-certificates': "pulls trust this machine's CAs, and a ca.crt in the node's /etc/containerd/certs.d/REGISTRY",
}

/**
 * The start of the node's `mount` script. It lists the mounts if it gets no arguments. It also accepts `--make-shared /` and
 * `--make-rshared /` and does nothing: setup scripts run those for storage drivers, and Troupe's nodes do not need them.
 */
const harmlessMounts = `case "$*" in '' | -l) exec cat /proc/mounts ;; '--make-rshared /'* | '--make-shared /'*) exit 0 ;; esac\n`

/**
 * Returns a shell script that mounts the node's files and runs a command there. Its arguments are the mount table, the root directory, the
 * node's name, the working directory and the command.
 */
const enterRoot = `set -e
mount -n -c -a -T "$1" || { echo 'Cannot mount the files of the node' >&2; exit 125; }
rm "$1"
hostname "$3" 2>/dev/null || true
# Otherwise a client could find the kubeconfig of the machine's root, and act on another cluster.
export KUBECONFIG=/etc/kubernetes/admin.conf
root=$2 node=$3
shift 3
exec chroot "$root" /bin/sh -c ${posixShell.quote(`PATH=${toolsPath}:$PATH; unset OLDPWD; cd "$1" || exit 126; shift; exec "$@"`)} "$node" "$@"`

interface ServerDetails {
  /** The path of the node's network namespace. */
  readonly network: string
  /** Whether the server has a user namespace of its own. */
  readonly hasUser: boolean
  /** The socket that serves the request `nodeContents`. */
  readonly socket: string
}

/**
 * Returns a command line that enters the node. The caller appends the working directory and the command. It can run only once, because it
 * deletes its mount table.
 */
export function prepareNodeShell(host: Host, request: NodeShellRequest, { network, hasUser, socket }: ServerDetails): string[] {
  const directory = join(host.runDirectory, 'node-shell')
  const root = join(directory, 'root')
  const tools = join(directory, 'bin', request.node)
  const table = join(directory, randomUUID())
  mkdirSync(root, { recursive: true })
  if (mkdirSync(tools, { recursive: true })) {
    writeMissingPrograms(tools)
    writeCrictl(tools, socket, request.node)
  }
  writeFileSync(table, mountTable(host, request, root, tools))
  const pid = process.env['TROUPE_HOST_PID'] ?? ''
  const nsenter = findTool('nsenter') ?? 'nsenter'
  const user = hasUser ? ['--user', '--preserve-credentials'] : []
  return [
    ...[nsenter, '--target', pid, ...user, '--mount', '--ipc', `--pid=/proc/${pid}/ns/pid_for_children`],
    ...[nsenter, `--net=${network}`, findTool('unshare') ?? 'unshare', '--mount', '--uts'],
    ...['/bin/sh', '-c', enterRoot, 'sh', table, root, request.node],
  ]
}

/** Returns the mounts of the node's root in the format of fstab(5), so that a single `mount -a` makes them all. */
function mountTable(host: Host, { root: onNode, paths }: NodeShellRequest, root: string, tools: string): string {
  const current = readMounts()
  const inherited = current.filter(({ path }) => host.mounts.some((mount) => mount.path === path))
  /** Returns the writable mounts below a layer. Each needs its own read-only entry, because the option `ro` is not recursive. */
  const mountsBelow = (layer: RootLayer): RootLayer[] =>
    inherited
      .filter(({ path, flags }) => flags.includes('rw') && path !== layer.location && isAtOrBelow(path, layer.location))
      .filter(({ path }) => path !== host.runDirectory && lookAt(path))
      .map(({ path }) => ({ ...layer, location: path, path: join(layer.path, relative(layer.location, path)) }))
  const mounts = [...(onNode.mounts ?? []), { hostPath: tools, nodePath: toolsPath, readOnly: true }]
  const layers = rootLayersOf({ ...onNode, directory: realpathSync(onNode.directory), mounts }, paths)
    // Scripts set the sysctls of the node's network.
    .map((layer) => (layer.path === '/proc' ? { ...layer, readOnly: false } : layer))
    .flatMap((layer) => [layer, ...(layer.readOnly ? mountsBelow(layer) : [])])
  const lines = layers.map(({ location, path, readOnly, isMachines }) => {
    // A read-only mount repeats the source's nosuid, nodev and noexec, because the kernel refuses to clear them in a user namespace.
    const { flags = [] } = current.findLast((mount) => isWithin(location, mount.path)) ?? {}
    const kept = readOnly ? ['ro', ...flags.filter((flag) => ['nosuid', 'nodev', 'noexec'].includes(flag))] : []
    // unbindable: the new root can be inside a host directory that is bound into it, and must not be copied into itself.
    // nofail: a host file may have been deleted since it was listed.
    const options = [...(path === '/' ? ['bind', 'unbindable'] : ['rbind']), ...kept, ...(isMachines ? ['nofail'] : [])]
    return `${escaped(location)} ${escaped(join(root, path))} none ${options.join(',')} 0 0\n`
  })
  return lines.join('')
}

const escaped = (path: string): string => path.replace(/[ \t-\r\\]/g, (char) => `\\${char.charCodeAt(0).toString(8).padStart(3, '0')}`)

/** Node.js and Troupe are not among the node's files, so the program runs among the server's. */
function writeCrictl(directory: string, socket: string, node: string): void {
  const program = fileURLToPath(new URL('./crictl-main.js', import.meta.url))
  const serverMounts = `--mount=/proc/${process.pid}/ns/mnt`
  const command = shellWords(['nsenter', serverMounts, process.execPath, ...pnpFlags(process), program, socket, node])
  writeFileSync(join(directory, 'crictl'), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 })
}

function writeMissingPrograms(directory: string): void {
  for (const [names, reason] of Object.entries(missingPrograms))
    for (const name of names.split(' '))
      writeFileSync(
        join(directory, name),
        `#!/bin/sh\n${name === 'mount' ? harmlessMounts : ''}echo ${posixShell.quote(`Troupe's nodes have no ${name}: ${reason}`)} >&2\nexit 127\n`,
        {
          mode: 0o755,
        },
      )
}
