/** A random Flux repository with a HelmRelease, whose chart is in Git or in a Helm repository. */
import type { Random } from '../../../../src/base/random.js'
import { object } from '../../../finders/manifests/gitops-samples.js'
import type { Files, Place } from '../tool.js'
import { Draft, deployment, timeout } from './draft.js'

/** The name of this ConfigMap shows which values the release got. */
const echo = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: echo-{{ .Values.a }}-{{ .Values.b }}\n'

export class ReleaseDraft extends Draft {
  readonly published: Files[] = []
  readonly release
  readonly db = deployment('db')
  /** The chart's files. files() raises its version if they have changed, unless `keepsVersion` is set. */
  readonly chart: Files
  keepsVersion = false
  #isInGit = false
  #minor = 0
  #lastChart: string | undefined

  constructor(place: Place, random: Random) {
    super(place, random)
    const limits = object('v1', 'ConfigMap', 'limits', undefined, { data: { size: '1' } })
    this.chart = {
      'values.yaml': { a: 'one', b: 'two' },
      'templates/db.yaml': this.db,
      'templates/echo.yaml': echo,
      'templates/limits.yaml': limits,
    }
    this.release = this.add(object('helm.toolkit.fluxcd.io/v2', 'HelmRelease', 'db', this.namespace, { spec: { interval: '1h', timeout } }))
    if (random.chance(0.5)) this.useGit()
    else this.useRepository()
    const { spec } = this.release
    if (random.chance(0.3)) spec.driftDetection = { mode: random.pick(['enabled', 'warn']) }
    if (random.chance(0.3)) spec.maxHistory = 2
    if (random.chance(0.3)) spec.upgrade = { cleanupOnFail: true, remediation: { retries: 1, strategy: 'rollback' } }
  }

  useGit(): void {
    this.#isInGit = true
    this.release.spec.chart = {
      spec: { chart: './charts/db', sourceRef: { kind: 'GitRepository', name: this.id, namespace: 'flux-system' } },
    }
  }

  useRepository(): void {
    this.#isInGit = false
    const spec = { interval: '1h', url: this.place.chartsUrl }
    this.add(object('source.toolkit.fluxcd.io/v1', 'HelmRepository', 'charts', this.namespace, { spec }))
    this.release.spec.chart = { spec: { chart: 'db', version: '1.0.0', sourceRef: { kind: 'HelmRepository', name: 'charts' } } }
  }

  /** Sets options for both the installation and upgrades. */
  setOptions(options: object): void {
    for (const action of ['install', 'upgrade']) this.release.spec[action] = { ...this.release.spec[action], ...options }
  }

  override files(): Files {
    const text = JSON.stringify(this.chart)
    const isChanged = this.#lastChart !== undefined && text !== this.#lastChart && !this.keepsVersion
    const version = `1.${isChanged ? ++this.#minor : this.#minor}.0`
    const chart = { ...JSON.parse(text), 'Chart.yaml': { apiVersion: 'v2', name: 'db', version } }
    if (isChanged || this.#lastChart === undefined) this.published.push(chart)
    if (isChanged && !this.#isInGit) this.release.spec.chart.spec.version = version
    this.#lastChart = text
    const inGit = this.#isInGit ? Object.entries(chart).map(([path, content]) => [`charts/db/${path}`, content]) : []
    return { ...super.files(), ...Object.fromEntries(inGit) }
  }
}
