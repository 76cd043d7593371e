/** Renders a chart with the user's own `helm`. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { CodedError, messageOf } from '../../../base/errors.js'
import { readManifests } from '../../../cluster/handle/drivers/manifests.js'
import type { Unstructured } from '../../../cluster/handle/kinds.js'
import { isNotInstalled } from '../../../kernel/drivers/host-tools.js'
import { releaseNamespace } from '../../operator/release.js'
import type { Settings } from '../../options.js'

const releaseName = 'hunt'
const outputMiBMax = 64

/** The chart can test for the APIs that the CRDs among `manifests` add. Throws 'InvalidManifest', or 'FileUnusable' without helm. */
export async function renderChart(settings: Settings, kubeVersion: string, manifests: readonly Unstructured[]): Promise<Unstructured[]> {
  const { chart = '', values = [], set = [], installTimeoutMs: timeout, signal } = settings
  const apis = manifests
    .filter(({ kind }) => kind === 'CustomResourceDefinition')
    .flatMap(({ spec }) =>
      (spec?.versions ?? []).map(({ name }: { name: string }) => `${spec.group}/${name},${spec.group}/${name}/${spec.names?.kind}`),
    )
  const args = [
    ...['template', '--include-crds', '--skip-tests', `--namespace=${releaseNamespace(settings)}`, `--kube-version=${kubeVersion}`],
    ...apis.map((api) => `--api-versions=${api}`),
    ...values.map((file) => `--values=${file}`),
    ...set.map((pair) => `--set=${pair}`),
    ...['--', releaseName, chart],
  ]
  // Asynchronous, because Node throws some spawn errors at once.
  const run = async () => promisify(execFile)('helm', args, { maxBuffer: outputMiBMax * 2 ** 20, timeout, signal })
  const { stdout } = await run().catch((cause) => {
    const failure = (code: string, problem: string) => new CodedError(code, `Cannot render the chart "${chart}": ${problem}`, { cause })
    if (isNotInstalled('helm', cause))
      throw failure('FileUnusable', 'helm is not on the PATH. Install it, or pass rendered manifests and a deployment')
    if (signal?.aborted) throw failure('Aborted', 'it was aborted')
    throw failure(
      'InvalidManifest',
      cause.killed ? 'helm did not finish within the install timeout' : cause.stderr?.trim() || messageOf(cause),
    )
  })
  return readManifests(`${stdout}\n`)
}
