/** Checks that kubectl is installed, and within the one minor version of the API server that upstream supports. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { defaultKubernetesVersion, minorOf } from '../../base/kubernetes-version.js'
import type { Check } from '../../cluster/drivers/runtime-checks.js'
import { isNotInstalled } from '../../kernel/drivers/spawn-command.js'

export async function checkKubectl(): Promise<Check> {
  const name = 'kubectl'
  const fix = `Install kubectl ${defaultKubernetesVersion}: https://kubernetes.io/docs/tasks/tools/`
  const warning = (message: string): Check => ({ name, status: 'warning', message, fix })
  let output: string
  try {
    const options = { timeout: 20_000, killSignal: 'SIGKILL' } as const
    output = (await promisify(execFile)('kubectl', ['version', '--client', '--output=json'], options)).stdout
  } catch (error) {
    const { code, stderr } = error as { code?: unknown; stderr?: string }
    return warning(
      isNotInstalled(name, error) ? 'it is not on the PATH' : `it does not run (${stderr?.trim().split('\n')[0] || code || 'timeout'})`,
    )
  }
  const [, version, minor] = /"gitVersion":\s*"(v1\.(\d+)[^"]*)"/.exec(output) ?? []
  if (!version) return warning('its version is unknown')
  if (Math.abs(Number(minor) - minorOf(defaultKubernetesVersion)) <= 1) return { name, status: 'ok', message: version }
  return warning(`${version} is more than one minor version from the cluster's ${defaultKubernetesVersion}, so some commands may fail`)
}
