/** Runs the user's own `helm`. */
import { execFile } from 'node:child_process'
import { devNull } from 'node:os'
import { promisify } from 'node:util'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { kubernetesVersions, minorOf } from '../../../../base/kubernetes-version.js'
import { isNotInstalled } from '../../../../base/machine/host-tools.js'
import { apiVersionOf } from '../../../../kubernetes/api/meta/object.js'
import type { ServedApis } from '../../../../kubernetes/api/registry.js'
import type { Unstructured } from '../kinds.js'

const outputMiBMax = 64

export type HelmVerb = 'install' | 'upgrade' | 'rollback' | 'uninstall'

export interface HelmCommand {
  /** As Helm 4 spells them. */
  readonly flags: readonly string[]
  /** Whether the deployer always passes --wait, or never. For a release without `commands`, a check rehearses both. */
  readonly wait: boolean
  /** Whether that wait includes Jobs, as with --wait-for-jobs. */
  readonly waitsForJobs?: boolean
}

export interface HelmRelease {
  readonly chart: string
  readonly name: string
  readonly namespace: string
  readonly kubeVersion: string
  /** The cluster's feature gates and optional API versions. */
  readonly apis?: ServedApis
  readonly values?: readonly string[] | undefined
  readonly set?: readonly string[] | undefined
  readonly setString?: readonly string[] | undefined
  /** The version of a chart from a repository. */
  readonly version?: string | undefined
  /** What the cluster serves besides the built-in APIs, each as `group/version` or `group/version/Kind`. */
  readonly apiVersions?: readonly string[] | undefined
  /** Leaves out the chart's crds/ folder. */
  readonly skipCrds?: boolean | undefined
  /** Renders values that the chart's values.schema.json refuses. */
  readonly skipSchemaValidation?: boolean | undefined
  /** How a deployer such as Flux runs each command. */
  readonly commands?: Readonly<Record<HelmVerb, HelmCommand>> | undefined
  /** Whether the deployer creates the missing CRDs of crds/ before an upgrade, or also replaces the others. Helm does neither. */
  readonly upgradesCrds?: 'Create' | 'CreateReplace' | undefined
  readonly isUpgrade?: boolean
  /** The chart can test for the APIs that the CRDs among these objects add. */
  readonly installed: readonly Unstructured[]
  /** Set if the output of `helm template` has size limits. Both functions throw if it exceeds one. */
  readonly limits?: {
    /** Receives the number of objects parsed so far. */
    checkCount(found: number): void
    /** Receives all objects, before they are installed. */
    checkObjects(objects: readonly Unstructured[]): void
  }
  readonly timeoutMs: number
  /** For errors: what the time limit is called, and what to pass without helm. */
  readonly wording: { readonly timeout: string; readonly instead: string }
  readonly signal?: AbortSignal | undefined
}

/**
 * Without a cluster, Helm knows no kinds, so a chart that tests for `policy/v1/PodDisruptionBudget` would fall back to a removed version.
 */
async function builtInApis({ kubeVersion, apis }: HelmRelease): Promise<string> {
  const { builtinRegistry } = await import('../../../../kubernetes/api/registry.js')
  const kubernetesVersion = kubernetesVersions.find((one) => minorOf(one) === minorOf(kubeVersion))
  const kinds = builtinRegistry({ ...apis, kubernetesVersion }).kinds()
  return [...new Set(kinds.flatMap((one) => [apiVersionOf(one), `${apiVersionOf(one)}/${one.kind}`]))].join()
}

/** A cluster that serves `group/version/Kind` also serves `group/version`. */
const furtherApis = ({ apiVersions = [] }: HelmRelease): string[] => [
  ...new Set(apiVersions.flatMap((api) => [api.split('/', 2).join('/'), api])),
]

/** The output of `helm template`. Throws 'InvalidManifest', or 'FileUnusable' without helm or for too much output. */
export async function helmTemplate(release: HelmRelease): Promise<string> {
  const apis = release.installed
    .filter(({ kind, spec }) => kind === 'CustomResourceDefinition' && Array.isArray(spec?.versions))
    .flatMap(({ spec }) =>
      spec.versions.filter(Boolean).map(({ name }: { name: string }) => `${spec.group}/${name},${spec.group}/${name}/${spec.names?.kind}`),
    )
  const args = [
    ...['template', ...(release.skipCrds ? [] : ['--include-crds']), '--skip-tests', `--kube-version=${release.kubeVersion}`],
    ...[await builtInApis(release), ...apis, ...furtherApis(release)].map((api) => `--api-versions=${api}`),
    ...(release.isUpgrade ? ['--is-upgrade'] : []),
    ...(release.skipSchemaValidation ? ['--skip-schema-validation'] : []),
  ]
  const { stdout, error } = await runHelm(release, args, chartArguments(release))
  if (error !== undefined) throw cannotRender(release, error, 'InvalidManifest', { output: error })
  return stdout
}

/** `details` are given if Helm ran to its end, and refused the chart. */
export const cannotRender = ({ chart }: HelmRelease, problem: string, code = 'InvalidManifest', details?: { output: string }): CodedError =>
  new CodedError(code, `Cannot render the chart "${chart}": ${problem}`, { details })

/** The last arguments of `helm template`, `helm install` and `helm upgrade`. */
export const chartArguments = ({ chart, name, version, values = [], set = [], setString = [], skipCrds }: HelmRelease): string[] => [
  ...(version === undefined ? [] : [`--version=${version}`]),
  ...(skipCrds ? ['--skip-crds'] : []),
  ...values.map((file) => `--values=${file}`),
  ...set.map((pair) => `--set=${pair}`),
  ...setString.map((pair) => `--set-string=${pair}`),
  ...['--', name, chart],
]

/** The only cluster that a command may use. */
export interface HelmTarget {
  readonly kubeconfig: string
  readonly context: string
  readonly server: string
}

export interface HelmOutput {
  readonly stdout: string
  /** What Helm printed if it exited with a failure. */
  readonly error?: string
}

/**
 * The `helm` on the PATH may be a wrapper script that sets environment variables or prepends flags. These flags come later, so they
 * override both. An empty value clears the setting.
 */
const flagsOf = ({ namespace }: HelmRelease, target: HelmTarget | undefined): string[] => [
  `--kubeconfig=${target?.kubeconfig ?? devNull}`,
  `--kube-context=${target?.context ?? ''}`,
  `--kube-apiserver=${target?.server ?? ''}`,
  ...['--kube-token=', '--kube-ca-file=', '--kube-as-user='],
  `--namespace=${namespace}`,
]

/** Helm keeps the user's repositories and registry logins, and loses every variable that can lead to their cluster or their releases. */
function environmentOf({ namespace }: HelmRelease, kubeconfig: string | undefined): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(([name]) => !/^(KUBE|HELM_(KUBE|DRIVER|DEBUG))/i.test(name))
  return {
    ...Object.fromEntries(kept),
    KUBECONFIG: kubeconfig ?? devNull,
    ...(kubeconfig && { KUBECACHEDIR: `${kubeconfig}.cache` }),
    HELM_NAMESPACE: namespace,
    HELM_BURST_LIMIT: '10000',
    HELM_QPS: '10000',
  }
}

/**
 * The flags that name the cluster go between `command` and `last`. Without a target, they name none. Throws if Helm did not run to its end.
 */
export async function runHelm(
  release: HelmRelease,
  command: readonly string[],
  last: readonly string[] = [],
  target?: HelmTarget,
): Promise<HelmOutput> {
  const args = [...command, ...flagsOf(release, target), ...last]
  const { timeoutMs: timeout, wording, signal } = release
  const options = { maxBuffer: outputMiBMax * 2 ** 20, timeout, signal, env: environmentOf(release, target?.kubeconfig) }
  // Asynchronous, because Node throws some spawn errors at once.
  const run = async () => promisify(execFile)('helm', args, options)
  return run().catch((cause) => {
    if (isNotInstalled('helm', cause))
      throw cannotRender(release, `helm is not on the PATH. Install it, or pass ${wording.instead}`, 'FileUnusable')
    if (signal?.aborted) throw cannotRender(release, 'it was aborted', 'Aborted')
    if (cause.code === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER')
      throw cannotRender(release, `its output is larger than ${outputMiBMax} MiB`, 'FileUnusable')
    if (cause.killed) throw cannotRender(release, `helm did not finish within ${wording.timeout}`)
    if (typeof cause.code !== 'number') throw cannotRender(release, messageOf(cause))
    return { stdout: cause.stdout, error: cause.stderr.trim() || messageOf(cause) }
  })
}
