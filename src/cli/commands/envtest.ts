/** `troupe envtest`: writes the `etcd`, `kube-apiserver` and `kubectl` launchers, or a makefile that leads to them, and prints the path. */
import { resolve } from 'node:path'
import { CodedError } from '../../base/errors.js'
import { isKubernetesVersion, type KubernetesVersion, kubernetesVersions } from '../../base/kubernetes-version.js'
import { limits } from '../../base/limits.js'
import { parseControllers } from '../../cluster/config/controller-list.js'
import { writeLaunchers } from '../envtest/launchers.js'
import { writeMakefile } from '../envtest/makefile.js'
import { exitCodes } from '../exit-codes.js'
import { print } from '../output.js'

export interface EnvtestOptions {
  readonly controllers?: boolean | string
  readonly nodes: number
  readonly kubernetesVersion?: string
  readonly makefile?: boolean
  readonly dir?: string
  readonly json?: boolean
}

/** envtest hides the launchers' output, so the options are checked here. */
export async function envtest(options: EnvtestOptions): Promise<number> {
  const { nodes, controllers = nodes > 0, makefile, dir, json = false } = options
  if (process.platform === 'win32')
    throw new CodedError('InvalidOption', 'Cannot write envtest launchers on Windows: they are shell scripts. Use WSL 2.')
  if (nodes > limits.simulatedNodesMax)
    throw new CodedError('InvalidOption', `--nodes is ${nodes}, it must be at most ${limits.simulatedNodesMax}`)
  const settings = {
    controllers: typeof controllers === 'string' ? parseControllers(controllers) : controllers,
    nodes,
    kubernetesVersion: readVersion(options.kubernetesVersion),
  }
  const written = makefile ? await writeMakefile({ ...settings, dir: dir && resolve(dir) }) : { path: await writeLaunchers(settings, dir) }
  print({ ...written, ...settings }, json, () => written.path)
  return exitCodes.ok
}

/** Also accepts setup-envtest's 1.34.1 and 1.34.x, and upstream's kube=1.34, so that a CI matrix can stay as it is. */
function readVersion(given: string | undefined): KubernetesVersion | undefined {
  const version = given?.replace(/^(?:kube=)?v?(\d+\.\d+)(?:\.(?:\d+|x))?$/, '$1')
  if (version === undefined || isKubernetesVersion(version)) return version
  throw new CodedError('InvalidOption', `The Kubernetes version is "${given}", it must be one of ${kubernetesVersions.join(', ')}`)
}
