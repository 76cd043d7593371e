/** Builds a kustomization with the user's own `kustomize` or `kubectl`. */
import { execFile } from 'node:child_process'
import { dirname, resolve } from 'node:path'
import { promisify } from 'node:util'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { isNotInstalled } from '../../../../base/machine/host-tools.js'

export const kustomizationNames: readonly string[] = ['kustomization.yaml', 'kustomization.yml', 'Kustomization']

const builders = [
  ['kustomize', 'build'],
  ['kubectl', 'kustomize'],
] as const
/** A remote base is fetched with git, which can hang. */
const timeoutMs = 120_000

/** The YAML that `folder` produces. Errors name `file`. Throws 'InvalidManifest', or 'FileUnusable' if neither program is installed. */
export async function buildKustomization(file: string, maxMiB: number, signal?: AbortSignal, folder = dirname(file)): Promise<string> {
  // Node leaves a listener on the signal for each program that is not installed, and warns about more than ten.
  const options = { maxBuffer: maxMiB * 2 ** 20, timeout: timeoutMs, windowsHide: true, signal: signal && AbortSignal.any([signal]) }
  const failure = (code: string, problem: string, cause?: unknown): CodedError =>
    new CodedError(code, `Cannot build the kustomization "${file}": ${problem}`, { cause, details: { path: file } })
  for (const [program, verb] of builders) {
    try {
      return (await promisify(execFile)(program, [verb, resolve(folder)], options)).stdout
    } catch (cause) {
      const { code, killed, stderr = '' } = cause as { code?: unknown; killed?: boolean; stderr?: string }
      if (isNotInstalled(program, cause)) continue
      if (signal?.aborted) throw failure('Aborted', 'it was aborted', cause)
      if (code === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER') throw failure('InvalidManifest', `its output is larger than ${maxMiB} MiB`, cause)
      const output = stderr.replace(/^# Warning.*\n/gm, '').trim() || messageOf(cause)
      throw failure('InvalidManifest', `${program} ${killed ? `did not finish in ${timeoutMs / 1_000} s` : `failed: ${output}`}`, cause)
    }
  }
  throw failure('FileUnusable', 'neither kustomize nor kubectl is on the PATH. Install one, or pass the files that kustomize builds')
}
