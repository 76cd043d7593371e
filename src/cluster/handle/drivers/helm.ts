/** Renders a chart with the user's own `helm`. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { apiVersionOf } from '../../../api/meta/object.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { kubernetesVersions, minorOf } from '../../../base/kubernetes-version.js'
import { isNotInstalled } from '../../../kernel/drivers/host-tools.js'
import type { Unstructured } from '../kinds.js'

const outputMiBMax = 64

interface HelmRelease {
  readonly chart: string
  readonly name: string
  readonly namespace: string
  readonly kubeVersion: string
  readonly values?: readonly string[] | undefined
  readonly set?: readonly string[] | undefined
  readonly isUpgrade?: boolean
  /** The chart can test for the APIs that the CRDs among these objects add. */
  readonly installed: readonly Unstructured[]
  readonly timeoutMs: number
  /** For errors: what the time limit is called, and what to pass without helm. */
  readonly wording: { readonly timeout: string; readonly instead: string }
  readonly signal?: AbortSignal | undefined
}

/** Without a cluster, Helm knows no kinds, so a chart that tests for `policy/v1/PodDisruptionBudget` would fall back to a removed version. */
async function builtInApis(kubeVersion: string): Promise<string> {
  const { builtinRegistry } = await import('../../../api/registry.js')
  const kubernetesVersion = kubernetesVersions.find((one) => minorOf(one) === minorOf(kubeVersion))
  const kinds = builtinRegistry({ kubernetesVersion }).kinds()
  return [...new Set(kinds.flatMap((one) => [apiVersionOf(one), `${apiVersionOf(one)}/${one.kind}`]))].join()
}

/** The output of `helm template`. Throws 'InvalidManifest', or 'FileUnusable' without helm. */
export async function helmTemplate(release: HelmRelease): Promise<string> {
  const { chart, namespace, kubeVersion, values = [], set = [], timeoutMs: timeout, wording, signal } = release
  const apis = release.installed
    .filter(({ kind, spec }) => kind === 'CustomResourceDefinition' && Array.isArray(spec?.versions))
    .flatMap(({ spec }) =>
      spec.versions.filter(Boolean).map(({ name }: { name: string }) => `${spec.group}/${name},${spec.group}/${name}/${spec.names?.kind}`),
    )
  const args = [
    ...['template', '--include-crds', '--skip-tests', `--namespace=${namespace}`, `--kube-version=${kubeVersion}`],
    ...[await builtInApis(kubeVersion), ...apis].map((api) => `--api-versions=${api}`),
    ...values.map((file) => `--values=${file}`),
    ...set.map((pair) => `--set=${pair}`),
    ...(release.isUpgrade ? ['--is-upgrade'] : []),
    ...['--', release.name, chart],
  ]
  // Asynchronous, because Node throws some spawn errors at once.
  const run = async () => promisify(execFile)('helm', args, { maxBuffer: outputMiBMax * 2 ** 20, timeout, signal })
  const { stdout } = await run().catch((cause) => {
    const failure = (code: string, problem: string) => new CodedError(code, `Cannot render the chart "${chart}": ${problem}`, { cause })
    if (isNotInstalled('helm', cause)) throw failure('FileUnusable', `helm is not on the PATH. Install it, or pass ${wording.instead}`)
    if (signal?.aborted) throw failure('Aborted', 'it was aborted')
    throw failure(
      'InvalidManifest',
      cause.killed ? `helm did not finish within ${wording.timeout}` : cause.stderr?.trim() || messageOf(cause),
    )
  })
  return stdout
}
