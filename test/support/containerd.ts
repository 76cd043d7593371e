/** containerd on a test host, at its default socket, with Debian's CNI plugins and locally built images. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { programFile } from '../../src/kubernetes/node/runtime/drivers/oci/programs.js'
import type { Host } from './hosts.js'
import { type BuiltImage, buildImage, ociArchiveOf } from './image-builder.js'
import { baseLayer, recipes } from './image-recipes.js'
import { missingPrograms } from './images.js'

export const containerdSocket = '/run/containerd/containerd.sock'
export const containerdEndpoint = `unix://${containerdSocket}`
/** Both are present on every containerd. Their tags make IfNotPresent the default pull policy. */
export const pauseImage = 'registry.test/pause:1'
export const busyboxImage = 'registry.test/busybox:1'

/** A reason for tap's `skip`. */
export const missingContainerd = missingPrograms({
  '/usr/bin/containerd': 'containerd',
  '/usr/bin/crun': 'crun',
  '/usr/lib/cni/bridge': 'containernetworking-plugins',
  '/usr/sbin/iptables': 'iptables',
  '/bin/busybox': 'busybox-static',
})

const cri = 'plugins."io.containerd.grpc.v1.cri"'
const config = `version = 2
disabled_plugins = ${JSON.stringify(['internal.v1.opt', ...['aufs', 'btrfs', 'devmapper', 'zfs'].map((name) => `snapshotter.v1.${name}`)].map((name) => `io.containerd.${name}`))}
[${cri}]
sandbox_image = "${pauseImage}"
# Root may lack CAP_SYS_RESOURCE, as in most CI containers.
restrict_oom_score_adj = true
disable_apparmor = true
[${cri}.containerd]
default_runtime_name = "crun"
[${cri}.containerd.runtimes.crun]
runtime_type = "io.containerd.runc.v2"
options = { BinaryName = "/usr/bin/crun" }
[${cri}.cni]
bin_dir = "/usr/lib/cni"
conf_dir = "/etc/cni/net.d"
[${cri}.registry]
config_path = "/etc/containerd/certs.d"
`

function bridgeNetwork(subnet: string) {
  const bridge = { type: 'bridge', bridge: 'cni0', isDefaultGateway: true, hairpinMode: true, ipam: { type: 'host-local', subnet } }
  return JSON.stringify({ cniVersion: '1.0.0', name: 'test', plugins: [bridge, { type: 'portmap', capabilities: { portMappings: true } }] })
}

let builtImages: Promise<BuiltImage[]> | undefined
const buildImages = () =>
  Promise.all([
    buildImage([[{ name: 'pause', mode: 0o755, content: programFile('pause') }]], { config: { Entrypoint: ['/pause'] } }),
    buildImage([baseLayer()], { config: recipes.busybox.config }),
  ])

export interface ContainerdOptions {
  /** Writes a CNI configuration with this subnet. Without it /etc/cni/net.d is empty. */
  podCidr?: string
  /** The URL of the registry that serves every image name. Without it pulls fail. */
  mirror?: string
}

export async function startContainerd(host: Host, { podCidr, mirror = 'http://127.0.0.1:1' }: ContainerdOptions = {}) {
  const write = (path: string, text: string) => {
    mkdirSync(dirname(host.path(path)), { recursive: true })
    writeFileSync(host.path(path), text)
  }
  await host.ok('rm -rf /etc/cni/net.d')
  write('/etc/containerd/config.toml', config)
  write('/etc/containerd/certs.d/_default/hosts.toml', `server = "${mirror}"\n[host."${mirror}"]\ncapabilities = ["pull", "resolve"]\n`)
  if (podCidr) write('/etc/cni/net.d/10-test.conflist', bridgeNetwork(podCidr))
  let daemon: ReturnType<Host['spawn']>
  const containerd = {
    /** Starts it again after kill(), or after the host's boot(). */
    async start() {
      daemon = host.spawn(['containerd'])
      await new Promise((resolve, reject) => {
        const check = () => {
          if (!['successfully booted', 'Start streaming server'].every((line) => daemon.stderr().includes(line))) return
          daemon.child.stderr.off('data', check)
          resolve(undefined)
        }
        daemon.child.stderr.on('data', check)
        daemon.exited.then(({ stderr }) => reject(new Error(`containerd exited: ${stderr}`)))
      })
    },
    /** Containers keep running. */
    async kill() {
      daemon.kill('SIGKILL')
      await daemon.exited
    },
    log: () => daemon.stderr(),
    ctr: (args: readonly string[], input?: Buffer) => host.ok(['ctr', '-n', 'k8s.io', ...args], { input }),
    /** `name` includes the registry. */
    load: async (name: string, image: BuiltImage) => containerd.ctr(['images', 'import', '-'], await ociArchiveOf(image, [name])),
  }
  builtImages ??= buildImages()
  const [[pause, busybox]] = await Promise.all([builtImages, containerd.start()])
  await Promise.all([containerd.load(pauseImage, pause), containerd.load(busyboxImage, busybox)])
  return containerd
}
