/** `troupe check`: runs the check, prints its result and writes its reports. */
import { existsSync } from 'node:fs'
import { constants as os } from 'node:os'
import { basename, dirname } from 'node:path'
import { addAbortSignal } from 'node:stream'
import { CodedError } from '../../base/errors.js'
import { shellOf } from '../../base/shell.js'
import { manifestMiBMax, type ReadOptions, readPath, readText } from '../../cluster/threads/handle/drivers/manifests.js'
import { SecretValues } from '../../faults/verdicts/secrets.js'
import { type CheckManifestsOptions, checkManifestSource } from '../../finders/manifests/drivers/manifest-check.js'
import { type Caller, chartsIn } from '../../finders/manifests/drivers/manifest-input.js'
import { manifestReport } from '../../finders/manifests/report/report.js'
import { apiServerFlags } from '../../finders/manifests/served-apis.js'
import type { Manifest, ManifestFinding, ManifestResult } from '../../finders/manifests/types.js'
import { readTextStream } from '../../kubernetes/client/drivers/user-file.js'
import { invalidManifest } from '../../kubernetes/client/manifest-objects.js'
import { splitArguments } from '../../kubernetes/flags/parse.js'
import { printable } from '../../kubernetes/why/format.js'
import { exitCodeByOutcome } from '../exit-codes.js'
import { clearProgress, printReport, showProgress } from '../report-output.js'
import { prepareReports, type ReportFlags, writeReports } from './check-reports.js'

interface ManifestFlags extends CheckManifestsOptions, ReportFlags {
  readonly manifests?: readonly string[]
  readonly upgradeTo?: readonly string[]
  readonly accepted?: string
  readonly json?: boolean
  readonly verbose?: boolean
  readonly kubeApiserverArg?: readonly string[]
}

const pathsOf = ({ manifests = [], upgradeTo = [] }: ManifestFlags): string[] => [...manifests, ...upgradeTo]
const inputsOf = (flags: ManifestFlags): string[] =>
  [pathsOf(flags), flags.values, flags.upgradeValues, flags.chart, flags.accepted].flatMap((paths) => paths ?? [])
const flagOf = (option: string): string => `--${option.replace(/[A-Z]/g, '-$&').toLowerCase()}`

export async function check(given: readonly string[], flags: ManifestFlags, loadRecorder: Caller['loadRecorder']): Promise<number> {
  await prepareReports(flags, [...given, ...inputsOf(flags)])
  const paths = given.map((path) => (basename(path) === 'Chart.yaml' && existsSync(path) ? dirname(path) : path))
  const reference = paths.find((path) => /^[\w-]+\/[\w-]+$/.test(path) && !existsSync(dirname(path)))
  if (reference)
    throw new CodedError('FileUnusable', `Cannot read "${reference}": there is no such file. For a chart of a repository, use --chart`)
  const charts = [...(flags.chart === undefined ? [] : [flags.chart]), ...chartsIn(paths)]
  if (paths.length + charts.length === 0) {
    const hint = flags.values
      ? ". As in Helm, -f takes a chart's values"
      : flags.exclude || flags.upgradeTo
        ? '. Put it before the flags'
        : ''
    throw new CodedError('InvalidOption', `Cannot check: name a file, folder or chart, as in "troupe check k8s/"${hint}`)
  }
  if (charts.length > 1)
    throw new CodedError('InvalidOption', `Cannot check several charts at once: ${charts.map(printable).join(', ')}. Check each by itself`)
  const manifests = paths.filter((path) => chartsIn(path).length === 0)
  return run({ ...flags, manifests, chart: charts[0] }, loadRecorder)
}

async function run(flags: ManifestFlags, loadRecorder: Caller['loadRecorder']): Promise<number> {
  if (pathsOf(flags).filter((path) => path === '-').length > 1)
    throw new CodedError('InvalidOption', 'Cannot use - twice: standard input can be read only once')
  const stopped = new AbortController()
  for (const name of ['SIGINT', 'SIGTERM'] as const) process.once(name, () => stopped.abort(128 + os.signals[name]))
  const { signal } = stopped
  const secrets = new SecretValues()
  try {
    const checking = checkManifestSource(
      flags.manifests ?? [],
      { ...flags, kubeApiServer: splitArguments(apiServerFlags, flags.kubeApiserverArg ?? []), signal, onProgress: showProgress },
      { read, nameOf: flagOf, loadRecorder },
      secrets,
    )
    const result = await checking.finally(clearProgress)
    // The reports contain a replay command that repeats these flags, so secrets in their values are masked.
    const [set, setString, upgradeSet] = [flags.set, flags.setString, flags.upgradeSet].map((pairs) =>
      pairs?.map((pair) => secrets.mask(pair)),
    )
    await writeResult({ ...flags, set, setString, upgradeSet }, result)
    return exitCodeByOutcome[result.outcome]
  } catch (error) {
    // An error can quote a manifest or a chart, so its control characters are made printable.
    if (error instanceof CodedError) error.message = error.message.replaceAll('\t', '  ').split(/\r?\n/).map(printable).join('\n')
    if (!signal.aborted) throw error
    process.stderr.write('Interrupted before the check had a result\n')
    return signal.reason
  }
}

function read(path: unknown, options: ReadOptions): Promise<Manifest[]> {
  return path === '-' ? readStandardInput(options) : readPath(String(path), options)
}

async function readStandardInput({ signal, counter }: ReadOptions): Promise<Manifest[]> {
  const { stdin } = process
  const origin = 'standard input'
  if (stdin.isTTY)
    throw new CodedError(
      'InvalidOption',
      `Cannot read ${origin}: it is a terminal. Pipe the manifests in, as in: helm template ./chart | troupe check -`,
    )
  const text = await readTextStream('<stdin>', signal ? addAbortSignal(signal, stdin) : stdin, manifestMiBMax)
  const manifests = await readText(text, '<stdin>', { origin, counter })
  // Empty input usually means that the command before the pipe failed. The check must not pass on the other inputs alone.
  if (manifests.length === 0) throw invalidManifest(origin, 'it has no Kubernetes object. Pipe the manifests in')
  return manifests
}

async function writeResult(flags: ManifestFlags, result: ManifestResult): Promise<void> {
  const replayOf = (finding: ManifestFinding): string => replayCommand(flags, finding)
  const replayHint = pathsOf(flags).includes('-') ? 'pipe the same manifests into this command' : undefined
  const options = { replayOf, replayHint }
  const withCommand = (finding: ManifestFinding): object => ({ ...finding, timeline: undefined, replayCommand: replayOf(finding) })
  const lists = { findings: result.findings.map(withCommand), notes: result.notes.map(withCommand) }
  printReport(manifestReport(result, options), { ...result, ...lists, timelines: undefined, replayHint }, flags)
  await writeReports(flags, result, options)
}

/**
 * Returns the command that replays a finding. It omits the report flags, so that a replay does not overwrite the reports, and --accepted,
 * so that the replay shows the finding in full.
 */
function replayCommand(flags: ManifestFlags, { replay, application }: ManifestFinding): string {
  const { word } = shellOf(process)
  const { manifests, exclude, chart, values, set, release, upgradeTo, namespace, kubernetesVersion } = flags
  // A local chart becomes a positional argument. A reference to a chart in a repository still needs --chart.
  const paths = [...(manifests ?? []), ...chartsIn(chart ?? [])]
  const options = {
    exclude,
    base: flags.base,
    applications: application,
    chart: paths.includes(chart ?? '') ? undefined : chart,
    values,
    set,
    setString: flags.setString,
    version: flags.version,
    apiVersions: flags.apiVersions?.join(','),
    release,
    upgradeTo,
    upgradeValues: flags.upgradeValues,
    upgradeSet: flags.upgradeSet,
    namespace,
    kubernetesVersion,
    kubeApiserverArg: flags.kubeApiserverArg,
    failOn: flags.failOn?.join(','),
    ...replay,
    steps: replay.steps?.join(','),
  }
  const words = Object.entries(options).flatMap(([option, value]) =>
    [value ?? []].flat().map((one) => `${flagOf(option)} ${word(String(one))}`),
  )
  return [
    'troupe check',
    ...paths.map((path) => word(/^-./.test(path) ? `./${path}` : path)),
    ...words,
    ...(flags.offline ? ['--offline'] : []),
  ].join(' ')
}
