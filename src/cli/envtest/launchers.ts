/** Writes the shell scripts that envtest runs as `etcd`, `kube-apiserver` and `kubectl`. */
import { fileURLToPath } from 'node:url'
import type { KubernetesVersion } from '../../base/kubernetes-version.js'
import { Launchers } from '../../base/machine/launchers.js'

/** What `troupe envtest` passes to main.ts through the scripts. */
export interface Settings {
  /** All, none, or a list as for kube-controller-manager's --controllers, which may also name 'scheduler'. */
  readonly controllers: boolean | readonly string[]
  readonly nodes: number
  readonly kubernetesVersion?: KubernetesVersion | undefined
  /** The value of --dir, for the script that imitates setup-envtest. */
  readonly dir?: string | undefined
  /** Makes the launchers fail with this message. */
  readonly refusal?: string
}

export const launchers = new Launchers('envtest')
const main = fileURLToPath(new URL('./main.js', import.meta.url))

/**
 * Sizes V8's thread pool by the number of cores. By default V8 compiles on four threads, which slows the first requests on a small machine.
 */
const poolSizeByCores = '--v8-pool-size=0'

/** A script that runs main.ts as the named program. */
export const launcher = (name: string, settings: Settings): string =>
  launchers.script(process.execPath, poolSizeByCores, main, name, JSON.stringify(settings))

/** Writes the three scripts, and returns their directory, which is the value for KUBEBUILDER_ASSETS. Throws 'FileUnusable'. */
export async function writeLaunchers(settings: Settings, dir: string | undefined): Promise<string> {
  const kubectl = await launchers.findProgram('kubectl')
  const scripts = {
    etcd: launcher('etcd', settings),
    'kube-apiserver': launcher('kube-apiserver', settings),
    kubectl: kubectl
      ? launchers.script(kubectl)
      : `${launchers.header}echo 'kubectl was not on PATH when "troupe envtest" ran' >&2\nexit 127\n`,
  }
  const directory = launchers.directoryFor(scripts, dir)
  await launchers.write(directory, scripts)
  return directory
}
