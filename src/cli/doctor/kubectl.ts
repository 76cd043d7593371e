/** Checks that kubectl is installed, and within the one minor version of the API server that upstream supports. */
import { type ExecFileException, execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { defaultKubernetesVersion, minorOf } from '../../base/kubernetes-version.js'
import { isNotInstalled } from '../../base/machine/host-tools.js'
import { timedOut, timeoutAdvice, trialTimeoutMs } from '../../base/trial-timeout.js'
import type { Check } from '../../cluster/threads/drivers/runtime-checks.js'

export async function checkKubectl(timeoutMs: number = trialTimeoutMs): Promise<Check> {
  const name = 'kubectl'
  const fix = `Install kubectl ${defaultKubernetesVersion}: https://kubernetes.io/docs/tasks/tools/`
  const warning = (message: string): Check => ({ name, status: 'warning', message, fix })
  let output: string
  try {
    const options = { timeout: timeoutMs, killSignal: 'SIGKILL' } as const
    output = (await promisify(execFile)('kubectl', ['version', '--client', '--output=json'], options)).stdout
  } catch (error) {
    const { code, signal, killed, stderr } = error as ExecFileException
    if (killed) return { name, status: 'warning', message: timedOut('kubectl version', timeoutMs), fix: timeoutAdvice }
    return warning(
      isNotInstalled(name, error) ? 'it is not on the PATH' : `it does not run (${stderr?.trim().split('\n')[0] || code || signal})`,
    )
  }
  const [, version, minor] = /"gitVersion":\s*"(v1\.(\d+)[^"]*)"/.exec(output) ?? []
  if (!version) return warning('its version is unknown')
  if (Math.abs(Number(minor) - minorOf(defaultKubernetesVersion)) <= 1) return { name, status: 'ok', message: version }
  return warning(`${version} is more than one minor version from the cluster's ${defaultKubernetesVersion}, so some commands may fail`)
}
