/** The workspace, concurrency limits and Helm settings that all applications of one check share while they are built. */
import { availableParallelism } from 'node:os'
import { isAbsolute } from 'node:path'
import { messageOf } from '../../../../base/errors.js'
import { createLimiter, type Limiter } from '../../../../base/limiter.js'
import { type HelmRelease, helmTemplate } from '../../../../cluster/threads/handle/drivers/helm.js'
import type { SecretValues } from '../../../../faults/verdicts/secrets.js'
import { helmSettings, templateFile } from '../../helm/drivers/templates.js'
import type { ClusterChoice } from '../../served-apis.js'
import { SyncFailure, textAt } from '../fields.js'
import { Workspace } from './workspace.js'

export interface ToolSettings extends ClusterChoice {
  readonly kubernetesVersion: string
  readonly apiVersions?: readonly string[] | undefined
  readonly offline?: boolean | undefined
  readonly secrets: SecretValues
  readonly signal?: AbortSignal | undefined
}

const downloadsAtOnce = 8

export class Tools {
  readonly workspace = new Workspace()
  readonly limitPrograms: Limiter = createLimiter(availableParallelism() + 1)
  readonly limitDownloads: Limiter = createLimiter(downloadsAtOnce)
  readonly offline: boolean
  /** Each Secret that supplies a value is added here, so that the value is masked in errors. */
  readonly secrets: SecretValues
  readonly signal: AbortSignal | undefined
  readonly #settings: ToolSettings

  constructor(settings: ToolSettings) {
    this.#settings = settings
    this.offline = settings.offline === true
    this.signal = settings.signal
    this.secrets = settings.secrets
  }

  release(chart: string, name: string, namespace: string): HelmRelease {
    const { kubernetesVersion, apiVersions, signal } = this.#settings
    return {
      ...{ chart, name, namespace, apiVersions, installed: [], ...helmSettings(kubernetesVersion, this.#settings.kubeApiServer) },
      // Each release gets its own signal, because Node warns about more than ten listeners on the caller's.
      signal: signal && AbortSignal.any([signal]),
    }
  }

  /** The output of `helm template`. The paths in a release are named after their contents, so equal releases share one run. */
  template(release: HelmRelease): Promise<string> {
    const render = (): Promise<string> => helmTemplate(release).catch((error: unknown) => Promise.reject(asSyncFailure(error, release)))
    return this.workspace.once(['template', { ...release, signal: undefined }], () => this.limitPrograms(render))
  }
}

/** If Helm has refused the chart, returns that failure at the innermost template that Helm names. */
export function asSyncFailure(error: unknown, { chart }: HelmRelease): unknown {
  const output = textAt(error, 'details', 'output')
  if (output === undefined) return error
  const mentions = [...output.matchAll(/([^\s("]+\/templates\/[^\s:)"]+)(?::(\d+))?/g)]
  const [, template, line] = mentions.findLast(([, , line]) => line) ?? mentions[0] ?? []
  const file = template && templateFile(chart, template)
  return new SyncFailure(messageOf(error), file && isAbsolute(file) ? { file, line: Number(line ?? 1) } : undefined, true)
}
