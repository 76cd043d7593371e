/** The nodes' extraMounts. Troupe's components run on this machine, so a node's path in their settings is traced back through the mounts. */
import { posix, resolve } from 'node:path'
import { nodeMountsOf } from '../../../cluster/config/node-mounts.js'
import type { Alternatives } from './document.js'
import type { Report } from './report.js'
import type { KindNode, Mount } from './schema.js'

const propagations = { None: '', HostToContainer: ',rslave', Bidirectional: ',rshared' }

/** A mount at one of these paths configures a program in kind's node image, and would have no effect in Troupe. */
const systemPaths: Alternatives = [
  [
    /^\/(var\/lib\/kubelet\/config\.json|root\/\.docker)\//,
    'pulls use the credentials of "docker login". Remove the mount, and set DOCKER_CONFIG if they are elsewhere',
  ],
  [/^\/etc\/containerd\//, 'nodes run no containerd, and only the folders of /etc/containerd/certs.d are read. Remove the mount'],
  [/^\/var\/lib\/containerd\//, 'images are kept in a store that outlasts clusters. Remove the mount; TROUPE_IMAGE_DIR moves the store'],
  [/^\/var\/lib\/etcd\//, 'the store is in the data directory. Use --data-dir instead'],
  [/^\/(etc|opt)\/cni\//, 'nodes run no CNI plugins. Remove the mount'],
  [/^\/etc\/kubernetes\/manifests\//, 'use --kubelet-arg pod-manifest-path=DIR for static pods'],
  [
    /^\/etc\/kubernetes\/pki\/((ca|sa|apiserver|front-proxy-ca)\.\w+\/)?$/,
    "the cluster makes its own keys. Name yours in kube-apiserver's flags, such as client-ca-file",
  ],
  [
    /^\/(etc\/ssl\/certs|usr\/(local\/)?share\/ca-certificates)\//,
    "pulls trust this machine's CAs. Remove the mount, and add others with NODE_EXTRA_CA_CERTS",
  ],
  [/^\/etc\/(hosts|resolv\.conf)\//, "nodes use this machine's resolver. Remove the mount; a pod can have hostAliases and dnsConfig"],
  [
    /^\/etc\/(systemd|sysctl\.d|sysctl\.conf|default\/kubelet)\//,
    'nodes run no systemd. Remove the mount; --kubelet-arg configures the kubelets',
  ],
]

const asDirectory = (path: string): string => posix.normalize(`${path}/`)

/** The deepest of `mounts` that holds `path`, and the rest of the path below it. */
export function mountHolding<T>(
  path: string,
  mounts: readonly T[],
  targetOf: (mount: T) => string,
): { mount: T; rest: string } | undefined {
  return mounts
    .filter((mount) => asDirectory(path).startsWith(asDirectory(targetOf(mount))))
    .map((mount) => ({ mount, rest: posix.relative(targetOf(mount), path) }))
    .sort((a, b) => a.rest.length - b.rest.length)[0]
}

export class Mounts {
  /** The node paths of the mounts that hostPathOf() has resolved a path through. They are allowed even if they match `systemPaths`. */
  readonly #used = new Set<string>()

  /** This machine's path for a path on the node, if a mount holds it. As in kind, a relative hostPath starts at the working directory. */
  hostPathOf({ extraMounts = [] }: KindNode, path: string): string | undefined {
    const found = mountHolding(path, extraMounts, ({ containerPath }) => containerPath)
    if (found) this.#used.add(found.mount.containerPath)
    return found && resolve(found.mount.hostPath, found.rest)
  }

  /** Returns the value of the option `nodeMounts`. Call it after all calls of hostPathOf(). */
  toOption(nodes: readonly KindNode[], report: Report): string[] {
    return nodes.flatMap(({ name, field, extraMounts = [] }) =>
      extraMounts.map((mount, i) => this.#itemOf(mount, name, `${field}.extraMounts[${i}]`, report)),
    )
  }

  #itemOf(mount: Mount, node: string, field: string, report: Report): string {
    const { hostPath, containerPath, readOnly, selinuxRelabel, propagation = 'None' } = mount
    if (selinuxRelabel)
      report.warn(`${field}.selinuxRelabel`, 'the files keep their labels, because containers get no SELinux label of their own')
    const item = `${resolve(hostPath)}:${containerPath}:${readOnly ? 'ro' : 'rw'}${propagations[propagation]}`
    const [, obstacle] = systemPaths.find(([pattern]) => pattern.test(asDirectory(containerPath))) ?? []
    if (obstacle && !this.#used.has(containerPath)) report.refuse(field, `${containerPath} would have no effect: ${obstacle}`)
    else report.attempt(field, () => nodeMountsOf([item], []))
    return `${item}@${node}`
  }
}
