/**
 * Keeps Helm away from the user's own cluster. The `helm` on the PATH may be a launcher that chooses a cluster itself, so a command
 * counts as having reached the temporary cluster only if its requests arrive here.
 */
import { randomUUID } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { openApiGateway } from '../../../../cluster/threads/drivers/gateway.js'
import {
  chartArguments,
  type HelmOutput,
  type HelmRelease,
  type HelmTarget,
  type HelmVerb,
  runHelm,
} from '../../../../cluster/threads/handle/drivers/helm.js'
import type { Started } from '../../../../cluster/threads/lifecycle.js'
import type { ApiFrame, ApiRequest } from '../../../../kubernetes/apiserver/protocol.js'

type Serve = (request: ApiRequest, closed: AbortSignal) => AsyncIterable<ApiFrame>

/** A request from Helm timed out, because this thread or the machine was busy. The chart is not at fault. */
export class SlowEndpoint extends Error {}

const goTimeout = /TLS handshake timeout|Client\.Timeout|context deadline exceeded|i\/o timeout/

/** Opens an endpoint, calls `use` with it, and closes it afterwards. */
export async function withEndpoint<T>(system: Started, release: HelmRelease, use: (endpoint: HelmEndpoint) => Promise<T>): Promise<T> {
  // This is also the name of the context, so Helm fails if a launcher gives it any other kubeconfig.
  const name = `troupe-${randomUUID()}`
  const serve: Serve = (request, closed) => endpoint.receive(request, closed)
  const gateway = await openApiGateway(system, { name, namespace: release.namespace, user: { name: 'helm', groups: [] }, serve })
  const { kubeconfigPath: kubeconfig, access } = gateway
  const endpoint: HelmEndpoint = new HelmEndpoint(system, release, {
    kubeconfig,
    context: name,
    server: `https://${access.host}:${access.port}`,
  })
  return use(endpoint).finally(() => gateway.close())
}

/** Runs one command at a time. */
class HelmEndpoint {
  readonly #system: Started
  readonly #release: HelmRelease
  readonly #target: HelmTarget
  /** Aborts if Troupe fails while it serves a request. Helm's resulting error must not be blamed on the chart. */
  readonly #broken = new AbortController()
  #serve: Serve = refuse
  #requests = 0
  /** Whether the latest command has queried this endpoint for its release. A Helm that keeps releases in an SQL database never does. */
  #hasReadRelease = false

  constructor(system: Started, release: HelmRelease, target: HelmTarget) {
    this.#system = system
    this.#release = release
    this.#target = target
  }

  /**
   * Runs a command that changes the release. It first runs a trial of the command that cannot write, to prove that Helm uses this endpoint,
   * and throws 'FileUnusable' if Helm does not. `isRenderable` is true if `helm template` succeeded.
   */
  async write(verb: HelmVerb, serve: Serve, isRenderable: boolean): Promise<HelmOutput & { readonly hasReadRelease: boolean }> {
    const release = this.#release
    const command = [verb, ...(verb === 'install' ? ['--create-namespace'] : []), ...(release.commands?.[verb].flags ?? [])]
    const takesChart = verb === 'install' || verb === 'upgrade'
    const last = takesChart ? chartArguments(release) : ['--', release.name, ...(verb === 'rollback' ? ['1'] : [])]
    // The trial has the same subcommand and flags, because a launcher may choose the cluster by them.
    const lastOfTrial = takesChart ? chartArguments(await this.#trialRelease()) : ['--dry-run', ...last]
    const trial = await this.#run(command, lastOfTrial, (request, closed) =>
      this.#hasReadRelease ? refuse() : this.#serveReads(request, closed),
    )
    const spared = `so it was not given the ${takesChart ? 'chart' : 'real command'}`
    if (!this.#hasReadRelease) throw this.#refusal(`a trial of "helm ${verb}" that cannot write`, trial, spared)
    const output = await this.#run(command, last, serve)
    const hasFailedEarly = output.error !== undefined && ((takesChart && !isRenderable) || this.#requests > 0)
    if (this.#hasReadRelease || hasFailedEarly) return { ...output, hasReadRelease: this.#hasReadRelease }
    const advice = `Look for the release "${release.name}" in your own cluster, with "helm history ${release.name} --namespace ${release.namespace}"`
    throw this.#refusal(`"helm ${verb}"`, output, `although its trial did. ${advice}`)
  }

  /** The output of `helm get`. Throws 'FileUnusable' if it did not come from this endpoint. */
  async get(part: 'manifest' | 'hooks'): Promise<string> {
    const output = await this.#run(['get', part], ['--', this.#release.name], (request, closed) => this.#serveReads(request, closed))
    if (!this.#hasReadRelease) throw this.#refusal(`"helm get ${part}"`, output, 'so its output cannot be used')
    return output.stdout
  }

  async #run(command: readonly string[], last: readonly string[], serve: Serve): Promise<HelmOutput> {
    this.#serve = serve
    this.#requests = 0
    this.#hasReadRelease = false
    const broken = this.#broken.signal
    const signal = AbortSignal.any([broken, this.#release.signal ?? broken])
    const output = await runHelm({ ...this.#release, signal }, command, last, this.#target).finally(() => broken.throwIfAborted())
    const timeout = output.error?.split('\n').find((line) => line.includes(this.#target.server) && goTimeout.test(line))
    if (timeout) throw new SlowEndpoint(timeout)
    return output
  }

  async *receive(request: ApiRequest, closed: AbortSignal): AsyncGenerator<ApiFrame> {
    this.#requests++
    this.#hasReadRelease ||= isReleaseQuery(request)
    try {
      yield* this.#serve(request, closed)
    } catch (cause) {
      const message = `Cannot serve Helm's ${request.method} ${request.path}: ${messageOf(cause)}`
      if (!closed.aborted) this.#broken.abort(new CodedError('Internal', message, { cause }))
    }
  }

  async *#serveReads(request: ApiRequest, signal: AbortSignal): AsyncGenerator<ApiFrame> {
    if (request.method !== 'GET') return yield* refuse()
    const { chunks, ...head } = await this.#system.transport.open(request, { signal })
    yield { head }
    for await (const bytes of chunks) yield { bytes }
  }

  /** Writes a chart that always fails to render. Whichever cluster Helm reaches, it looks for the release, and fails before any write. */
  async #trialRelease(): Promise<HelmRelease> {
    const chart = `${this.#system.environment.directory}/trial-chart`
    await mkdir(`${chart}/templates`, { recursive: true })
    await writeFile(`${chart}/Chart.yaml`, 'apiVersion: v2\nname: troupe-trial\nversion: 1.0.0\n')
    await writeFile(`${chart}/templates/fail.yaml`, '{{ fail "this trial chart never installs" }}\n')
    // Helm rejects an invalid name before it looks for the release, so the trial uses a valid name. The real command reports the error.
    const isValid = /^(?=.{1,53}$)[a-z\d]([-a-z\d]*[a-z\d])?(\.[a-z\d]([-a-z\d]*[a-z\d])?)*$/.test(this.#release.name)
    return { ...this.#release, chart, version: undefined, values: [], set: [], setString: [], name: isValid ? this.#release.name : 'trial' }
  }

  #refusal(command: string, { stdout, error }: HelmOutput, consequence: string): CodedError {
    const { chart, wording } = this.#release
    const problem = this.#requests > 0 ? "did not look for its release in Troupe's" : "sent no request to Troupe's"
    const printed = (error ?? stdout).trim().split('\n').at(-1)
    const lines = [
      `Cannot check the chart "${chart}": ${command} ${problem} temporary cluster, ${consequence}.`,
      'The helm on your PATH may be a launcher that chooses a cluster or HELM_DRIVER itself.',
      `Put the folder of Helm's own binary first on the PATH, or pass ${wording.instead}.`,
      ...(printed ? [`Helm printed: ${printed}`] : []),
    ]
    return new CodedError('FileUnusable', lines.join('\n'))
  }
}

async function* refuse(): AsyncGenerator<ApiFrame> {
  yield { head: { status: 403, headers: {} } }
}

/** Helm finds the revisions of a release by their labels. */
function isReleaseQuery({ method, path }: ApiRequest): boolean {
  const { pathname, searchParams } = new URL(path, 'https://localhost')
  const labels = searchParams.get('labelSelector')?.split(',') ?? []
  return method === 'GET' && /^\/api\/v1\/namespaces\/[^/]+\/(secrets|configmaps)$/.test(pathname) && labels.includes('owner=helm')
}
